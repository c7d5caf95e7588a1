{{- range $component := splitList " " (include "ticketrush.components" .) }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "ticketrush.metadata" (list $ $component) | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "ticketrush.selector" (list $ $component) | nindent 6 }}
{{- end }}
