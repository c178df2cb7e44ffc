{{- include "dt.defaults" . -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "dt.name" . }}
  labels: {{ include "dt.labels" . }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "dt.selector" . }}
