{{- include "dt.defaults" . -}}
{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "dt.name" . }}
  labels: {{ merge (include "dt.labels" . | fromJson) .Values.serviceMonitor.labels | toJson }}
spec:
  selector:
    matchLabels: {{ merge (dict "app.kubernetes.io/component" "all") (include "dt.selector" . | fromJson) | toJson }}
  endpoints:
    - port: http-all
      interval: {{ .Values.serviceMonitor.interval }}
      {{- with .Values.tls.secretName }}
      scheme: https
      tlsConfig:
        serverName: {{ include "dt.name" $ }}-client.{{ $.Release.Namespace }}.svc
        ca: { secret: { name: {{ quote . }}, key: ca.crt } }
      {{- end }}
      {{- if .Values.auth.secretName }}
      {{- if not .Values.tls.secretName }}
      {{- fail "serviceMonitor needs tls.secretName, because the HTTP port accepts a password only over TLS" }}
      {{- end }}
      {{- $secret := required "set serviceMonitor.secretName, because /metrics requires a login" .Values.serviceMonitor.secretName }}
      basicAuth:
        username: { name: {{ quote $secret }}, key: username }
        password: { name: {{ quote $secret }}, key: password }
      {{- end }}
{{- end }}
