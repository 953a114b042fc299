{{- if (.Values.prometheusRule).enabled }}
{{- if not .Values.serviceMonitor.enabled }}
{{- fail "prometheusRule.enabled needs serviceMonitor.enabled, because the rules select its jobs" }}
{{- end }}
{{- $jobs := printf "namespace=%q,job=~\"%s-(etcd|backup)\"" .Release.Namespace (include "cetera.name" .) }}
{{- $rules := .Files.Get "monitoring/alerts.yaml" | replace "job=~\".+\"" $jobs }}
{{- with .Values.prometheusRule.runbookBaseUrl }}
{{- $rules = replace "runbook_url: " (printf "runbook_url: %s/" (trimSuffix "/" .)) $rules }}
{{- end }}
{{- /* The chart knows which jobs must exist, so these alerts also fire if a job has never had a target. */}}
{{- $absent := printf "absent(%%s{namespace=%q,job=\"%s-%%s\"})" .Release.Namespace (include "cetera.name" .) }}
{{- $expected := dict "CeteraMembersDown" (printf $absent "up" "etcd") }}
{{- if (.Values.backup).to }}
{{- $_ := set $expected "CeteraBackupRecorderDown" (printf $absent "cetera_backup_revision" "backup") }}
{{- end }}
{{- $spec := fromYaml $rules }}
{{- range $spec.groups }}
{{- range $rule := .rules }}
{{- with get $expected $rule.alert }}
{{- $_ := set $rule "expr" (printf "%s\nor %s" $rule.expr .) }}
{{- end }}
{{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "cetera.name" . }}
  labels: {{- include "cetera.labels" . | nindent 4 }}
    {{- with .Values.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec: {{- toYaml $spec | nindent 2 }}
{{- end }}
