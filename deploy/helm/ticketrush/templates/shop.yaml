{{- if not .Values.edge.upstream }}
{{- $self := list . "shop" }}
{{- if not .Values.room.event }}
{{- fail "the included shop needs room.event; set it, or name your own shop in edge.upstream" }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "ticketrush.metadata" $self | nindent 2 }}
spec:
  replicas: {{ int .Values.shop.replicas }}
  strategy:
    {{- if eq .Values.shop.spread "required" }}
    # An additional pod might find no machine.
    rollingUpdate: {maxSurge: 0, maxUnavailable: 1}
    {{- else }}
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
    {{- end }}
  selector:
    matchLabels: {{- include "ticketrush.selector" $self | nindent 6 }}
  template:
    metadata:
      labels: {{- include "ticketrush.selector" $self | nindent 8 }}
      annotations: {{ toJson .Values.shop.podAnnotations }}
    spec:
      {{- include "ticketrush.pod" $self | nindent 6 }}
      terminationGracePeriodSeconds: 20
      containers:
        - {{- include "ticketrush.container" $self | nindent 10 }}
          args:
            - site
            - --addr=:7401
            - --all-events
            - --room={{ .Values.room.name }}
            - --event={{ .Values.room.event }}
            - --api=http://{{ include "ticketrush.name" . }}-api:7101
            {{- with .Values.shop.extraArgs }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: http, containerPort: 7401}
          # The shop's pages call the nodes, so an HTTP probe would fail during their outage.
          readinessProbe:
            tcpSocket: {port: http}
            periodSeconds: 2
          livenessProbe:
            tcpSocket: {port: http}
            failureThreshold: 6
          lifecycle:
            preStop: {sleep: {seconds: 5}}
---
apiVersion: v1
kind: Service
metadata: {{- include "ticketrush.metadata" $self | nindent 2 }}
spec:
  selector: {{- include "ticketrush.selector" $self | nindent 4 }}
  ports:
    - {name: http, port: 7401}
{{- end }}
