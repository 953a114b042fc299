{{/* Names the ports that require no certificate, or is empty. */}}
{{- define "cetera.openPorts" -}}
{{- $ports := list -}}
{{- if not (and (eq (include "cetera.scheme" (list . "client")) "https") .Values.tls.client.requireCertificate) -}}
{{- $ports = append $ports "the client port" -}}
{{- end -}}
{{- if ne (include "cetera.scheme" (list . "peer")) "https" -}}
{{- $ports = append $ports "the peer port" -}}
{{- end -}}
{{- join " and " $ports -}}
{{- end -}}

{{/* Refuses an open port that the values have not asked for. */}}
{{- define "cetera.checkAccess" -}}
{{- if and (include "cetera.openPorts" .) (not .Values.allowOpenAccess) -}}
{{- fail (include "cetera.accessRefusal" .) -}}
{{- end -}}
{{- end -}}

{{/* An upgrade with a --set alone would drop the release's other values, and with them any TLS that it has. */}}
{{- define "cetera.accessRefusal" -}}
every pod of the Kubernetes cluster could use {{ include "cetera.openPorts" . }} without a certificate.
{{- if .Release.IsUpgrade }}

If this release has TLS, its values are missing: pass them again, or add --reuse-values.
To keep a release as open as it is, add --set allowOpenAccess=true to its values, or else:

  --reuse-values --set allowOpenAccess=true

TLS for its peers would change their URLs; see 'Upgrade' under 'Helm chart' in docs/install.md.
{{- end }}

For mutual TLS on both ports of a new release, create a CA file:

  ceteractl ca init cluster.pem
  kubectl create secret generic {{ .Release.Name }}-ca --namespace {{ .Release.Namespace }} --from-file=cluster.pem

Then install with --set tls.clusterCa.secretName={{ .Release.Name }}-ca, and the defaults of tls.client and tls.peer.
For an open cluster, install with --set allowOpenAccess=true.
{{- end -}}
