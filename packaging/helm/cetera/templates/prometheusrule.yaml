{{- if (.Values.prometheusRule).enabled }}
{{- if not .Values.serviceMonitor.enabled }}
{{- fail "prometheusRule.enabled needs serviceMonitor.enabled, because the rules select its jobs" }}
{{- end }}
{{- $jobs := printf "namespace=%q,job=~\"%s-(etcd|backup)\"" .Release.Namespace (include "cetera.name" .) }}
{{- $rules := .Files.Get "monitoring/alerts.yaml" | replace "job=~\".+\"" $jobs }}
{{- with .Values.prometheusRule.runbookBaseUrl }}
{{- $rules = replace "runbook_url: " (printf "runbook_url: %s/" (trimSuffix "/" .)) $rules }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "cetera.name" . }}
  labels: {{- include "cetera.labels" . | nindent 4 }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec: {{- $rules | fromYaml | toYaml | nindent 2 }}
{{- end }}
