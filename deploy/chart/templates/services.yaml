{{- include "dt.defaults" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "dt.name" . }}
  labels: {{ include "dt.labels" . }}
spec:
  clusterIP: None
  # Nodes must reach each other in order to become ready.
  publishNotReadyAddresses: true
  selector: {{ include "dt.selector" . }}
  ports:
    {{- include "dt.servicePorts" (dict "root" . "http" "http-pods") }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "dt.name" . }}-client
  labels: {{ include "dt.labels" . }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  {{- if .Values.http.console }}
  # A console session exists only on the node that created it.
  sessionAffinity: ClientIP
  {{- end }}
  selector: {{ include "dt.selector" . }}
  ports:
    {{- include "dt.servicePorts" (dict "root" . "http" "http") }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "dt.name" . }}-all
  labels: {{ merge (dict "app.kubernetes.io/component" "all") (include "dt.labels" . | fromJson) | toJson }}
spec:
  # No pod is ready without a quorum, but each still serves stale reads and metrics.
  publishNotReadyAddresses: true
  selector: {{ include "dt.selector" . }}
  ports:
    {{- include "dt.servicePorts" (dict "root" . "http" "http-all") }}
