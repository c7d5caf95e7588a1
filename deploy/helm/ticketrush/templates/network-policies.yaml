{{- define "ticketrush.peer" -}}
- podSelector:
    matchLabels: {{- include "ticketrush.selector" . | nindent 6 }}
{{- end -}}

{{- if .Values.networkPolicy.enabled }}
{{- $policy := .Values.networkPolicy }}
{{- range $component := splitList " " (include "ticketrush.components" .) }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "ticketrush.metadata" (list $ $component) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "ticketrush.selector" (list $ $component) | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    {{- if eq $component "node" }}
    - ports: [{port: 7101}, {port: 7301}, {port: 7201}, {port: 7201, protocol: UDP}]
      from: {{- include "ticketrush.peer" (list $ "node") | nindent 8 }}
    - ports: [{port: 7101}, {port: 7301}]
      from: {{- include "ticketrush.peer" (list $ "edge") | nindent 8 }}
    - ports: [{port: 7101}]
      from:
        {{- include "ticketrush.peer" (list $ "shop") | nindent 8 }}
        {{- with concat $policy.apiClients $policy.scrapers }}{{ toYaml . | nindent 8 }}{{ end }}
    {{- else if eq $component "edge" }}
    - ports: [{port: 8080}, {port: 8443}]
    {{- with $policy.scrapers }}
    - ports: [{port: 9180}]
      from: {{- toYaml . | nindent 8 }}
    {{- end }}
    {{- else }}
    - ports: [{port: 7401}]
      from: {{- include "ticketrush.peer" (list $ "edge") | nindent 8 }}
    {{- end }}
{{- end }}
{{- end }}
