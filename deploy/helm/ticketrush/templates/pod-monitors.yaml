{{- if .Values.metrics.podMonitor.enabled }}
{{- $monitor := .Values.metrics.podMonitor }}
{{- range $component, $port := dict "node" "api" "edge" "metrics" }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "ticketrush.metadata" (list $ $component) | nindent 2 }}
  {{- with $monitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "ticketrush.selector" (list $ $component) | nindent 6 }}
  podMetricsEndpoints:
    - port: {{ $port }}
      interval: {{ $monitor.interval }}
      # The alert rules and dashboards select a job by its prefix, and take each job for one cluster. The pod's name
      # identifies an instance across restarts.
      relabelings:
        - action: replace
          targetLabel: job
          replacement: ticketrush-{{ $component }}/{{ $.Release.Namespace }}/{{ $.Release.Name }}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- end }}
