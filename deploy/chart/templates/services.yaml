apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "dt.labels" . }}
spec:
  clusterIP: None
  # Nodes must reach each other in order to become ready.
  publishNotReadyAddresses: true
  selector: {{ include "dt.labels" . }}
  ports:
    - { name: dt, port: 7001 }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-client
  labels: {{ include "dt.labels" . }}
spec:
  {{- if .Values.http.console }}
  # A console session exists only on the node that created it.
  sessionAffinity: ClientIP
  {{- end }}
  selector: {{ include "dt.labels" . }}
  ports:
    - { name: dt, port: 7001 }
    - { name: http, port: 9101 }
