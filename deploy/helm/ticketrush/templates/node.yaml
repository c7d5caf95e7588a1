{{- $self := list . "node" }}
{{- $node := .Values.node }}
{{- $preStop := 5 }}
{{- $own := dict
  "api_addr" ":7101"
  "internal_addr" ":7301"
  "gossip_addr" "{ip}:7201"
  "join" (printf "%s:7201" (include "ticketrush.nodes" .))
  "postgres_file" "/etc/ticketrush/postgres.dsn"
  "room_keys_file" "/etc/ticketrush/room.keys"
  "secrets_file" "/etc/ticketrush/secrets.keys"
  "internal_key_file" "/etc/ticketrush/internal.key"
  "gossip_key_file" "/etc/ticketrush/gossip.key"
  "state_file" "/var/lib/ticketrush/state.json"
  "drain_timeout" (printf "%ds" (int $node.drainSeconds)) }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "ticketrush.metadata" $self | nindent 2 }}
spec:
  replicas: {{ int $node.replicas }}
  serviceName: {{ include "ticketrush.nodes" . }}
  # Nodes start together, because after a Postgres failover they wait for each other. Upgrades still replace one pod at
  # a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "ticketrush.selector" $self | nindent 6 }}
  template:
    metadata:
      labels: {{- include "ticketrush.selector" $self | nindent 8 }}
      annotations:
        {{- if .Values.metrics.annotations }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "7101"
        {{- end }}
        {{- with $node.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "ticketrush.pod" $self | nindent 6 }}
      # The preStop hook, the two phases of the shutdown, and a margin.
      terminationGracePeriodSeconds: {{ add $preStop (mul 2 $node.drainSeconds) 5 }}
      containers:
        - {{- include "ticketrush.container" $self | nindent 10 }}
          args: [serve]
          env:
            - name: STOCKD_NODE
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: STOCKD_NODE_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            {{- range $setting, $value := $own }}
            - {name: STOCKD_{{ upper $setting }}, value: {{ quote $value }}}
            {{- end }}
            {{- if not (or .Values.edge.upstream (hasKey $node.settings "shop_url")) }}
            - {name: STOCKD_SHOP_URL, value: {{ printf "https://%s" .Values.host | quote }}}
            {{- end }}
            {{- range $setting, $value := $node.settings }}
            {{- if or (hasKey $own $setting) (has $setting (list "node" "node_ip" "postgres")) }}
            {{- fail (printf "node.settings.%s: the chart sets this itself; remove it" $setting) }}
            {{- end }}
            {{- if kindIs "slice" $value }}{{ $value = join "," $value }}{{ end }}
            {{- if not (kindIs "string" $value) }}{{ $value = toJson $value }}{{ end }}
            - {name: STOCKD_{{ upper $setting }}, value: {{ $value | replace "$" "$$" | quote }}}
            {{- end }}
            {{- with $node.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: api, containerPort: 7101}
            - {name: internal, containerPort: 7301}
            - {name: gossip-tcp, containerPort: 7201}
            - {name: gossip-udp, containerPort: 7201, protocol: UDP}
          # A starting node waits up to ten minutes for Postgres (postgres_wait).
          startupProbe:
            httpGet: {path: /healthz, port: api}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 330
          readinessProbe:
            httpGet: {path: /readyz, port: api}
            periodSeconds: 2
            timeoutSeconds: 2
          # Tolerant, because restarting an overloaded node adds to the load on the others.
          livenessProbe:
            httpGet: {path: /healthz, port: api}
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            # Keeps serving until the API's Service has dropped this pod.
            preStop: {sleep: {seconds: {{ $preStop }}}}
          volumeMounts:
            - {name: secrets, mountPath: /etc/ticketrush, readOnly: true}
            - {name: data, mountPath: /var/lib/ticketrush}
            {{- with $node.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: secrets
          secret: {secretName: {{ quote .Values.secrets.node }}, defaultMode: 288} # 0440
        {{- if not $node.persistence.enabled }}
        - {name: data, emptyDir: {}}
        {{- end }}
        {{- with $node.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  {{- if $node.persistence.enabled }}
  {{- include "ticketrush.claim" $node.persistence | nindent 2 }}
  {{- end }}
---
apiVersion: v1
kind: Service
metadata: {{- include "ticketrush.metadata" $self | nindent 2 }}
spec:
  clusterIP: None
  # A node must join the others before it becomes ready, and edges need the nodes while Postgres is down.
  publishNotReadyAddresses: true
  selector: {{- include "ticketrush.selector" $self | nindent 4 }}
  ports:
    - {name: internal, port: 7301}
    - {name: gossip-tcp, port: 7201}
    - {name: gossip-udp, port: 7201, protocol: UDP}
---
apiVersion: v1
kind: Service
metadata: {{- include "ticketrush.metadata" (list . "api") | nindent 2 }}
spec:
  selector: {{- include "ticketrush.selector" $self | nindent 4 }}
  ports:
    - {name: api, port: 7101}
