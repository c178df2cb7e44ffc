{{- include "dt.defaults" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "dt.name" . }}
  labels: {{ include "dt.labels" . }}
data:
  server.yaml: |
    {{- mergeOverwrite (include "dt.config" . | fromYaml) .Values.config | toYaml | nindent 4 }}
