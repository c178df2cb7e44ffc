{{- include "dt.defaults" . -}}
{{- if .Values.backup.enabled }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "dt.name" . }}-backup
  labels: {{ include "dt.labels" . }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  {{- if .Values.maintenance }}
  suspend: true
  {{- end }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          # The selector of the nodes must not match this pod, whichever labels it uses.
          {{- $name := printf "%s-backup" (.Values.nameOverride | default "dt" | trunc 56) }}
          {{- $labels := merge (dict "app.kubernetes.io/name" $name "app.kubernetes.io/instance" .Release.Name) .Values.commonLabels }}
          {{- $selector := include "dt.selector" . | fromJson }}
          {{- if eq (toJson (merge (deepCopy $selector) $labels)) (toJson $labels) }}
          {{- range $key, $_ := $selector }}{{ $labels = omit $labels $key }}{{ end }}
          {{- end }}
          labels: {{ toJson $labels }}
        spec:
          {{- include "dt.pod" . | nindent 10 }}
          restartPolicy: Never
          containers:
            - name: backup
              image: {{ quote .Values.image }}
              workingDir: /backup
              {{- if .Values.maintenance }}
              command: [sleep, infinity]
              {{- else }}
              command:
                - sh
                - -ec
                - |
                  file=dt-`date -u +%Y%m%dT%H%M%SZ`.backup
                  dt backup save "$file" --timeout 600000 {{- with .Values.backup.messages }} --messages {{ squote . }}{{ end }}
                  dt backup verify "$file"
                  find . -maxdepth 1 -name 'dt-*.backup' -mmin +{{ mul .Values.backup.keepDays 1440 }} -delete
              {{- end }}
              env:
                - { name: DT_ENDPOINTS, value: "{{ include "dt.name" . }}-client.{{ .Release.Namespace }}.svc:7001" }
                {{- with include "dt.login" . | trim }}{{ nindent 16 . }}{{ end }}
              resources: {{ toJson .Values.backup.resources }}
              securityContext: {{ toJson .Values.securityContext }}
              volumeMounts:
                - { name: backup, mountPath: /backup }
                - { name: tmp, mountPath: /tmp }
                {{- with include "dt.secretMounts" . | trim }}{{ nindent 16 . }}{{ end }}
          volumes:
            - name: backup
              persistentVolumeClaim:
                claimName: {{ required "set backup.claimName to a volume claim for the backups" .Values.backup.claimName | quote }}
            - { name: tmp, emptyDir: {} }
            {{- with include "dt.secretVolumes" . | trim }}{{ nindent 12 . }}{{ end }}
{{- end }}
