{{- /*
Restores the backup into the first member's volume, as a cluster of one, before the StatefulSet exists. The other
members then join it. The members' pods cannot restore, so one that loses its volume later rejoins like any other.
*/ -}}
{{- $name := include "cetera.name" . -}}
{{- if and (.Values.restore).from (not (lookup "apps/v1" "StatefulSet" .Release.Namespace $name)) -}}
{{- $list := lookup "v1" "PersistentVolumeClaim" .Release.Namespace "" -}}
{{- if not $list -}}
{{- fail "restore.from needs 'helm install' with an API server: a rendered manifest would restore each time it is applied" -}}
{{- end -}}
{{- $first := printf "data-%s-0" $name -}}
{{- $claims := list -}}
{{- range get $list "items" -}}
{{- if regexMatch (printf "^data-%s-[0-9]+$" (regexQuoteMeta $name)) .metadata.name -}}
{{- $claims = append $claims .metadata.name -}}
{{- end -}}
{{- end -}}
{{- /* The first claim may be left from a failed restore. If it has data, the job fails and does not change it. */ -}}
{{- $others := without $claims $first -}}
{{- if and $others .Release.IsInstall -}}
{{- fail (printf "restore.from starts a new cluster, but the volume claims %s exist. Delete them, or unset restore.from to use their data" (join ", " $claims)) -}}
{{- end -}}
{{- if not $others -}}
{{- $member := include "cetera.initialCluster" . | splitList "," | first -}}
{{- if not $claims }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $first }}
  labels: {{- include "cetera.selector" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-1"
    # Replaces the default policy, which deletes an existing claim.
    helm.sh/hook-delete-policy: hook-failed
spec: {{- include "cetera.claimSpec" . | nindent 2 }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-restore
  labels: {{- include "cetera.labels" . | nindent 4 }}
  annotations:
    # Helm treats the next attempt after a failed installation as an upgrade.
    helm.sh/hook: pre-install,pre-upgrade
    # A pod that remained would block the deletion of the claim.
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: {{- include "cetera.toolSelector" (list . "restore") | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- include "cetera.podSettings" . | nindent 6 }}
      {{- with (.Values.s3).serviceAccountName }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      containers:
        - name: restore
          {{- include "cetera.containerSettings" . | nindent 10 }}
          command: [/usr/local/bin/ceteractl, backup, restore]
          args:
            - {{ printf "--from=%s" .Values.restore.from | quote }}
            - --data-dir=/var/lib/etcd/data
            - --name={{ $name }}-0
            - --initial-cluster={{ $member }}
            - --initial-advertise-peer-urls={{ $member | splitList "=" | last }}
            # Random, so that members of an earlier restore of the same backup have another cluster ID.
            - --initial-cluster-token={{ randAlphaNum 16 }}
            {{- if .Values.restore.identitySecretName }}
            - --identity=/etc/cetera/identity/key.txt
            {{- end }}
            {{- range .Values.restore.args | default (list "--to-latest") }}
            - {{ . | quote }}
            {{- end }}
          {{- with (.Values.s3).secretName }}
          envFrom:
            - secretRef: {name: {{ . | quote }}}
          {{- end }}
          {{- with include "cetera.s3Env" . }}
          env: {{- trim . | nindent 12 }}
          {{- end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/etcd}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.restore.identitySecretName }}
            - {name: identity, mountPath: /etc/cetera/identity, readOnly: true}
            {{- end }}
            {{- if (.Values.s3).caSecretName }}
            - {name: s3-ca, mountPath: /etc/cetera/s3, readOnly: true}
            {{- end }}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: {{ $first }}}
        - name: tmp
          emptyDir: {}
        {{- with .Values.restore.identitySecretName }}
        - name: identity
          secret: {secretName: {{ . | quote }}}
        {{- end }}
        {{- with (.Values.s3).caSecretName }}
        - name: s3-ca
          secret: {secretName: {{ . | quote }}}
        {{- end }}
{{- end -}}
{{- end }}
