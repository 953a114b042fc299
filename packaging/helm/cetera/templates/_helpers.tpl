{{/* At most 52 characters, because Kubernetes appends a hash to a StatefulSet's name in a label. */}}
{{- define "cetera.name" -}}
{{- ternary .Release.Name (printf "%s-cetera" .Release.Name) (contains "cetera" .Release.Name) | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{- define "cetera.selector" -}}
app.kubernetes.io/name: cetera
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "cetera.labels" -}}
{{ include "cetera.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{/* The domain in which each pod has a name. */}}
{{- define "cetera.domain" -}}
{{ include "cetera.name" . }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* The URL scheme of tls.client or tls.peer. */}}
{{- define "cetera.scheme" -}}
{{ if .secretName }}https{{ else }}http{{ end }}
{{- end -}}

{{- define "cetera.initialCluster" -}}
{{- $members := list -}}
{{- range until (int .Values.replicaCount) -}}
{{- $pod := printf "%s-%d" (include "cetera.name" $) . -}}
{{- $members = append $members (printf "%s=%s://%s.%s:2380" $pod (include "cetera.scheme" $.Values.tls.peer) $pod (include "cetera.domain" $)) -}}
{{- end -}}
{{- join "," $members -}}
{{- end -}}

{{/*
Refuses an upgrade that changes the peer URLs, unless it is confirmed: the cluster could lose its quorum, or split.
The confirmation is a digest of the new URLs, so one that --reuse-values keeps does not allow the next change.
*/}}
{{- define "cetera.checkMembership" -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "cetera.name" .) -}}
{{- $wanted := include "cetera.initialCluster" . -}}
{{- $changed := ne (dig "metadata" "annotations" "cetera.dev/members" $wanted $live) $wanted -}}
{{- $confirmation := printf "members-%s" (sha256sum $wanted | trunc 8) -}}
{{- if and $changed (or (eq .Values.initialClusterState "new") (ne (.Values.confirmMembers | default "") $confirmation)) -}}
{{- fail (printf "replicaCount, clusterDomain and tls.peer determine the members, which would become %s. Change the membership with etcdctl first, then set initialClusterState=existing,confirmMembers=%s" $wanted $confirmation) -}}
{{- end -}}
{{- end -}}
