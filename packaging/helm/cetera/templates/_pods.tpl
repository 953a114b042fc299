{{/* The fields that all pods share. */}}
{{- define "cetera.podSettings" -}}
automountServiceAccountToken: false
# A service named etcd would add ETCD_* variables.
enableServiceLinks: false
{{- with .Values.podSecurityContext }}
securityContext: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.imagePullSecrets }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . | quote }}
{{- end }}
{{- end -}}

{{/* The fields that all containers share. */}}
{{- define "cetera.containerSettings" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end -}}

{{/*
The labels of a pod that is not a member. Takes the root context and the pod's purpose.
The name differs from the members', because their services, anti-affinity and disruption budget select by it.
*/}}
{{- define "cetera.toolSelector" -}}
app.kubernetes.io/name: cetera-{{ index . 1 }}
app.kubernetes.io/instance: {{ (index . 0).Release.Name | quote }}
{{- end -}}

{{/*
The variables with which ceteractl authenticates. The pod must mount the client secret, or run "cetera.issue".
With optionalSecrets in the context, it starts even if the password's secret does not exist.
*/}}
{{- define "cetera.clientEnv" -}}
{{- if include "cetera.caSecret" . }}
- {name: ETCDCTL_CACERT, value: /etc/cetera/client/ca.crt}
- {name: ETCDCTL_CERT, value: /etc/cetera/client/cetera-chart.crt}
- {name: ETCDCTL_KEY, value: /etc/cetera/client/cetera-chart.key}
{{- end }}
{{- if include "cetera.tlsSecret" (list . "client") }}
- {name: ETCDCTL_CACERT, value: /etc/cetera/client/ca.crt}
{{- if .Values.tls.client.requireCertificate }}
- {name: ETCDCTL_CERT, value: /etc/cetera/client/tls.crt}
- {name: ETCDCTL_KEY, value: /etc/cetera/client/tls.key}
{{- end }}
{{- end }}
{{- with (.Values.auth).rootSecretName }}
- {name: ETCDCTL_USER, value: root}
- name: ETCDCTL_PASSWORD
  valueFrom:
    secretKeyRef: {name: {{ . | quote }}, key: password{{ if $.optionalSecrets }}, optional: true{{ end }}}
{{- end }}
- {name: ETCDCTL_DIAL_TIMEOUT, value: 30s}
- {name: ETCDCTL_COMMAND_TIMEOUT, value: 30s}
{{- end -}}

{{/* The volume with the cluster CA file. With optionalSecrets in the context, the secret need not exist. */}}
{{- define "cetera.caVolume" -}}
- name: cluster-ca
  secret:
    secretName: {{ include "cetera.caSecret" . | quote }}
    {{- if (.Values.podSecurityContext).fsGroup }}
    defaultMode: 0440
    {{- end }}
    {{- if .optionalSecrets }}
    optional: true
    {{- end }}
{{- end -}}

{{/* The command with which a pod that is not a member issues its client certificate. */}}
{{- define "cetera.issue" -}}
ceteractl ca issue /etc/cetera/ca/cluster.pem cetera-chart --output-dir=/etc/cetera/client --force >/dev/null
{{- end -}}

{{/* The variables for S3, other than those of s3.secretName. */}}
{{- define "cetera.s3Env" -}}
{{- with (.Values.s3).endpoint }}
- {name: AWS_ENDPOINT_URL, value: {{ . | quote }}}
{{- end }}
{{- with (.Values.s3).region }}
- {name: AWS_REGION, value: {{ . | quote }}}
{{- end }}
{{- if (.Values.s3).caSecretName }}
- {name: AWS_CA_BUNDLE, value: /etc/cetera/s3/ca.crt}
{{- end }}
{{- with (.Values.s3).extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end -}}
