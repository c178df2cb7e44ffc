apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "dt.labels" . }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "dt.labels" . }}
