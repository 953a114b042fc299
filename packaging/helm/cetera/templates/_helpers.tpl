{{/*
`helm upgrade --reuse-values` ignores the defaults of the new chart. The templates therefore accept the absence of
every value that the first chart did not have.
*/}}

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

{{/* The name of the secret with the cluster CA file, or nothing. */}}
{{- define "cetera.caSecret" -}}
{{- with (.Values.tls.clusterCa).secretName -}}
{{- if or (include "cetera.tlsSecret" (list $ "client")) (include "cetera.tlsSecret" (list $ "peer")) (not $.Values.tls.client.requireCertificate) -}}
{{- fail "tls.clusterCa provides mutual TLS for clients and peers, so tls.client and tls.peer must keep their defaults" -}}
{{- end -}}
{{ . }}
{{- end -}}
{{- end -}}

{{/* The URL scheme. Takes the root context and "client" or "peer". */}}
{{- define "cetera.scheme" -}}
{{ if or (include "cetera.caSecret" (index . 0)) (include "cetera.tlsSecret" .) }}https{{ else }}http{{ end }}
{{- end -}}

{{/* The name of the TLS secret, or nothing without TLS. Takes the root context and "client" or "peer". */}}
{{- define "cetera.tlsSecret" -}}
{{- $root := index . 0 -}}
{{- $side := index . 1 -}}
{{- $tls := get $root.Values.tls $side -}}
{{- if $tls.secretName -}}
{{ $tls.secretName }}
{{- else if $tls.certManager -}}
{{ include "cetera.name" $root }}-{{ $side }}-tls
{{- end -}}
{{- end -}}

{{- define "cetera.initialCluster" -}}
{{- $members := list -}}
{{- range until (int .Values.replicaCount) -}}
{{- $pod := printf "%s-%d" (include "cetera.name" $) . -}}
{{- $members = append $members (printf "%s=%s://%s.%s:2380" $pod (include "cetera.scheme" (list $ "peer")) $pod (include "cetera.domain" $)) -}}
{{- end -}}
{{- join "," $members -}}
{{- end -}}

{{- define "cetera.endpoints" -}}
{{- $urls := list -}}
{{- range until (int .Values.replicaCount) -}}
{{- $urls = append $urls (printf "%s://%s-%d.%s:2379" (include "cetera.scheme" (list $ "client")) (include "cetera.name" $) . (include "cetera.domain" $)) -}}
{{- end -}}
{{- join "," $urls -}}
{{- end -}}

{{- define "cetera.claimSpec" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.persistence.storageClassName }}
storageClassName: {{ . | quote }}
{{- end }}
resources:
  requests:
    storage: {{ .Values.persistence.size | quote }}
{{- end -}}
