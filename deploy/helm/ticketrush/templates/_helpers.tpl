{{/* The prefix of all object names. Its length leaves room for a component and a StatefulSet's revision hash. */}}
{{- define "ticketrush.name" -}}
{{- $name := ternary .Release.Name (printf "%s-ticketrush" .Release.Name) (contains "ticketrush" .Release.Name) -}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,46}$" $name) -}}
{{- fail (printf "%q cannot name a Service: use a release name that starts with a letter, has no dots, and has at most 36 characters" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{/* The nodes' headless Service. It resolves to all of their addresses. */}}
{{- define "ticketrush.nodes" -}}
{{ include "ticketrush.name" . }}-node
{{- end -}}

{{/* The templates below take a list: the root context and a component's name. */}}
{{- define "ticketrush.selector" -}}
app.kubernetes.io/name: ticketrush
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end -}}

{{- define "ticketrush.labels" -}}
{{- $root := first . -}}
{{ include "ticketrush.selector" . }}
app.kubernetes.io/managed-by: {{ $root.Release.Service }}
helm.sh/chart: {{ printf "%s-%s" $root.Chart.Name $root.Chart.Version | replace "+" "_" }}
{{- end -}}

{{- define "ticketrush.metadata" -}}
name: {{ include "ticketrush.name" (first .) }}-{{ last . }}
namespace: {{ (first .).Release.Namespace | quote }}
labels: {{- include "ticketrush.labels" . | nindent 2 }}
{{- end -}}

{{/* The fields that all pods share. */}}
{{- define "ticketrush.pod" -}}
{{- $root := first . -}}
{{- $values := get $root.Values (last .) -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 65534
  runAsGroup: 65534
  fsGroup: 65534
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with $root.Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $key, $value := pick $values "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- if $values.spread }}
affinity:
  podAntiAffinity:
    {{- if eq $values.spread "required" }}
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels: {{- include "ticketrush.selector" . | nindent 12 }}
    {{- end }}
    preferredDuringSchedulingIgnoredDuringExecution:
      {{- range $key, $weight := dict "kubernetes.io/hostname" 100 "topology.kubernetes.io/zone" 50 }}
      - weight: {{ $weight }}
        podAffinityTerm:
          topologyKey: {{ $key }}
          labelSelector:
            matchLabels: {{- include "ticketrush.selector" $ | nindent 14 }}
      {{- end }}
{{- end }}
{{- end -}}

{{/* The fields that all containers share. */}}
{{- define "ticketrush.container" -}}
{{- $values := (first .).Values -}}
{{- $program := ternary "caddy" "stockd" (eq (last .) "edge") -}}
name: {{ last . }}
image: {{ printf "%s/ticketrush-%s:%s" $values.image.registry $program $values.image.tag | quote }}
imagePullPolicy: {{ $values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
resources: {{ toJson (get $values (last .)).resources }}
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
{{- end -}}

{{/* A StatefulSet's claim template, from a persistence value. It has no labels, because it cannot be changed. */}}
{{- define "ticketrush.claim" -}}
volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      {{- with .storageClass }}
      storageClassName: {{ quote . }}
      {{- end }}
      resources:
        requests: {storage: {{ quote .size }}}
{{- end -}}

{{/* The components that run continuously, separated by spaces. */}}
{{- define "ticketrush.components" -}}
node edge{{ if not .Values.edge.upstream }} shop{{ end }}
{{- end -}}
