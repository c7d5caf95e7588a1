{{- $self := list . "edge" }}
{{- $name := printf "%s-edge" (include "ticketrush.name" .) }}
{{- $edge := .Values.edge }}
{{- $storage := $edge.persistence }}
{{- $caddyfile := include "ticketrush.caddyfile" . }}
{{- if and (eq $edge.tls.mode "acme") (not $storage.sharedClaim) }}
{{- if gt (int $edge.replicas) 1 }}
{{- fail "edge.tls.mode=acme with several edges needs edge.persistence.sharedClaim, because a challenge may reach any of them; set it, or use edge.tls.mode=secret" }}
{{- else if not $storage.enabled }}
{{- fail "edge.tls.mode=acme needs edge.persistence.enabled, or each restart would order a new certificate" }}
{{- end }}
{{- end }}
{{- if and (eq $edge.tls.mode "external") (not $edge.trustedProxies) }}
{{- fail "edge.tls.mode=external needs the proxy's networks in edge.trustedProxies, or all visitors would share its address" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "ticketrush.metadata" $self | nindent 2 }}
data:
  Caddyfile: |
    {{- $caddyfile | nindent 4 }}
---
# A StatefulSet gives each edge a stable name. A room has at most 255 edges, and forgets a name only after an hour.
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "ticketrush.metadata" $self | nindent 2 }}
spec:
  replicas: {{ int $edge.replicas }}
  serviceName: {{ $name }}
  podManagementPolicy: Parallel
  # Lets the load balancer add a new pod before the next one stops.
  minReadySeconds: {{ int $edge.shutdownDelaySeconds }}
  selector:
    matchLabels: {{- include "ticketrush.selector" $self | nindent 6 }}
  template:
    metadata:
      labels: {{- include "ticketrush.selector" $self | nindent 8 }}
      annotations:
        checksum/caddyfile: {{ sha256sum $caddyfile | quote }}
        {{- if .Values.metrics.annotations }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "9180"
        {{- end }}
        {{- with $edge.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "ticketrush.pod" $self | nindent 6 }}
      terminationGracePeriodSeconds: {{ add $edge.shutdownDelaySeconds $edge.drainSeconds 10 }}
      containers:
        - {{- include "ticketrush.container" $self | nindent 10 }}
          args: [run, --config, /etc/caddy/Caddyfile]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- with $edge.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: http, containerPort: 8080}
            - {name: https, containerPort: 8443}
            - {name: metrics, containerPort: 9180}
          # A new edge gets traffic once it has reached the room's owner, so a wrong key stops a rollout. It waits for
          # up to a day. The other probes ignore the nodes: during their outage, the edges must serve the waiting page.
          startupProbe:
            httpGet: {path: /.wr/v1/{{ .Values.room.name }}/health, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 43200
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            timeoutSeconds: 5
            failureThreshold: 6
          volumeMounts:
            - {name: config, mountPath: /etc/caddy, readOnly: true}
            - {name: secrets, mountPath: /etc/ticketrush, readOnly: true}
            - {name: data, mountPath: /data}
            {{- if eq $edge.tls.mode "secret" }}
            - {name: tls, mountPath: /etc/tls, readOnly: true}
            {{- end }}
            {{- with $edge.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: config
          configMap: {name: {{ $name }}}
        - name: secrets
          secret: {secretName: {{ quote .Values.secrets.edge }}, defaultMode: 288} # 0440
        {{- if eq $edge.tls.mode "secret" }}
        - name: tls
          secret: {secretName: {{ quote $edge.tls.secretName }}, defaultMode: 288}
        {{- end }}
        {{- if $storage.sharedClaim }}
        - name: data
          persistentVolumeClaim: {claimName: {{ quote $storage.sharedClaim }}}
        {{- else if not $storage.enabled }}
        - {name: data, emptyDir: {}}
        {{- end }}
        {{- with $edge.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  {{- if and $storage.enabled (not $storage.sharedClaim) }}
  {{- include "ticketrush.claim" $storage | nindent 2 }}
  {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "ticketrush.metadata" $self | nindent 2 }}
  annotations: {{ toJson $edge.service.annotations }}
spec:
  type: {{ $edge.service.type }}
  {{- if ne $edge.service.type "ClusterIP" }}
  externalTrafficPolicy: {{ $edge.service.externalTrafficPolicy }}
  {{- end }}
  {{- with $edge.service.loadBalancerClass }}
  loadBalancerClass: {{ quote . }}
  {{- end }}
  {{- with $edge.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {{- include "ticketrush.selector" $self | nindent 4 }}
  ports:
    - {name: http, port: 80, targetPort: http}
    {{- if ne $edge.tls.mode "external" }}
    - {name: https, port: 443, targetPort: https}
    {{- else if eq $edge.service.type "LoadBalancer" }}
    # For a load balancer that terminates TLS.
    - {name: https, port: 443, targetPort: http}
    {{- end }}
