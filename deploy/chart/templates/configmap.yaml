apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "dt.labels" . }}
data:
  server.yaml: |
    {{- mergeOverwrite (include "dt.config" . | fromYaml) .Values.config | toYaml | nindent 4 }}
