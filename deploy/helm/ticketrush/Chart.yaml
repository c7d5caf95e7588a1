apiVersion: v2
name: ticketrush
description: A virtual waiting room and inventory service for ticket on-sales and flash sales
type: application
version: 0.1.0
# The sleep action of preStop hooks is enabled from 1.30. The images have no shell.
kubeVersion: ">=1.30.0-0"
