{{- if .Values.migration.enabled }}
{{- $self := list . "migration" }}
# A rollback runs no migration: the previous release works with the newer schema.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "ticketrush.metadata" $self | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    # The Job remains until the next upgrade, for its log.
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 3
  activeDeadlineSeconds: {{ int .Values.migration.timeoutSeconds }}
  template:
    metadata:
      labels: {{- include "ticketrush.selector" $self | nindent 8 }}
      annotations: {{ toJson .Values.migration.podAnnotations }}
    spec:
      {{- include "ticketrush.pod" $self | nindent 6 }}
      restartPolicy: Never
      containers:
        - {{- include "ticketrush.container" $self | nindent 10 }}
          args: [migrate{{ if .Values.migration.finalize }}, --finalize{{ end }}]
          env:
            - {name: STOCKD_POSTGRES_FILE, value: /etc/ticketrush/owner.dsn}
          volumeMounts:
            - {name: secrets, mountPath: /etc/ticketrush, readOnly: true}
      volumes:
        - name: secrets
          secret: {secretName: {{ quote .Values.secrets.owner }}, defaultMode: 288} # 0440
{{- end }}
