{{- /* Each side gets its own CA, because a certificate that the peers accept is enough to join the cluster. */ -}}
{{- $name := include "cetera.name" . -}}
{{- range $side, $tls := .Values.tls -}}
{{- if $tls.certManager -}}
{{- /* Without an API server, the lookup is empty and the APIs are unknown. */ -}}
{{- if and (not ($.Capabilities.APIVersions.Has "cert-manager.io/v1")) (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace "") -}}
{{- fail (printf "tls.%s.certManager needs cert-manager, but the API cert-manager.io/v1 is missing" $side) -}}
{{- end -}}
{{- $ca := printf "%s-%s-ca" $name $side -}}
{{- if not $tls.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-{{ $side }}-self-signed
  labels: {{- include "cetera.labels" $ | nindent 4 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $ca }}
  labels: {{- include "cetera.labels" $ | nindent 4 }}
spec:
  isCA: true
  commonName: {{ $ca }}
  secretName: {{ $ca }}
  duration: 87600h
  # A renewal keeps the key, so that the certificates which it has signed stay valid.
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {kind: Issuer, name: {{ $name }}-{{ $side }}-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $ca }}
  labels: {{- include "cetera.labels" $ | nindent 4 }}
spec:
  ca: {secretName: {{ $ca }}}
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-{{ $side }}
  labels: {{- include "cetera.labels" $ | nindent 4 }}
spec:
  secretName: {{ include "cetera.tlsSecret" (list $ $side) | quote }}
  commonName: {{ $name }}-{{ $side }}
  dnsNames:
    - "*.{{ include "cetera.domain" $ }}"
    # It resolves to all pods, so a member can check a peer's address without reverse DNS.
    - {{ include "cetera.domain" $ }}
    {{- if eq $side "client" }}
    - {{ $name }}
    - {{ $name }}.{{ $.Release.Namespace }}
    - {{ $name }}.{{ $.Release.Namespace }}.svc
    - {{ $name }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
    - localhost
    {{- end }}
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always}
  issuerRef: {{- $tls.issuerRef | default (dict "kind" "Issuer" "name" $ca) | toYaml | nindent 4 }}
{{- end -}}
{{- end }}
