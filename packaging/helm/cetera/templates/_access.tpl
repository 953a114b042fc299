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

{{/* The issuer of a side's certificate, or nothing without cert-manager. Takes the root context and the side. */}}
{{- define "cetera.issuer" -}}
{{- $tls := get (index . 0).Values.tls (index . 1) -}}
{{- if $tls.certManager -}}
{{- $ref := $tls.issuerRef | default (dict "name" (printf "%s-%s-ca" (include "cetera.name" (index . 0)) (index . 1))) -}}
{{ $ref.kind | default "Issuer" }}.{{ $ref.group | default "cert-manager.io" }}/{{ $ref.name }}
{{- end -}}
{{- end -}}

{{/* Names the secret or issuer that both ports have, or is empty. Two of them may still hold the same CA. */}}
{{- define "cetera.sharedCa" -}}
{{- $secret := include "cetera.tlsSecret" (list . "peer") -}}
{{- $issuer := include "cetera.issuer" (list . "peer") -}}
{{- if and $secret (eq $secret (include "cetera.tlsSecret" (list . "client"))) -}}
the secret {{ $secret }}
{{- else if and $issuer (eq $issuer (include "cetera.issuer" (list . "client"))) -}}
the issuer {{ base $issuer }}
{{- end -}}
{{- end -}}

{{/*
Refuses an open port that the values have not asked for, and likewise one CA for both ports of a new cluster.
`helm template` renders every release as a new one, so the state "existing" counts too, unless a backup is restored.
*/}}
{{- define "cetera.checkAccess" -}}
{{- if and (include "cetera.openPorts" .) (not .Values.allowOpenAccess) -}}
{{- fail (include "cetera.accessRefusal" .) -}}
{{- end -}}
{{- $exists := or .Release.IsUpgrade (and (eq .Values.initialClusterState "existing") (not (.Values.restore).from)) -}}
{{- if and (include "cetera.sharedCa" .) (not .Values.allowOpenAccess) (not $exists) -}}
{{- fail (include "cetera.sharedCaRefusal" .) -}}
{{- end -}}
{{- end -}}

{{- define "cetera.sharedCaRefusal" -}}
tls.client and tls.peer both have {{ include "cetera.sharedCa" . }}, so every client with a certificate could act as a member, and read and write all keys.

Give tls.peer a secret or an issuer with a CA of its own. With tls.peer.certManager=true, and neither secretName nor issuerRef, the chart creates one.
To keep one CA, set allowOpenAccess=true, which turns no TLS off.
A release that exists already needs that value too if 'helm template' renders it, as Argo CD does.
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
