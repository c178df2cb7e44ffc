{{- include "dt.defaults" . -}}
{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Values.serviceAccount.name | default (include "dt.name" .) }}
  labels: {{ include "dt.labels" . }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
{{- end }}
