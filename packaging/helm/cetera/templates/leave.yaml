{{- /*
Removes the highest members from the cluster before their pods are deleted. The job reads the old count when it runs,
because a rollback uses the hooks as they were rendered for its target. An upgrade skips it if the live StatefulSet
shows that no member leaves.

Tools that only render the chart also run this job before the first installation, when the objects that it refers to may
not exist. Every reference is therefore optional, and without an old count the job does nothing.
*/ -}}
{{- $count := include "cetera.liveCount" . | int -}}
{{- $skipped := and (gt $count 0) (le $count (int .Values.replicaCount)) -}}
{{- $tls := include "cetera.tlsSecret" (list . "client") -}}
{{- $ca := include "cetera.caSecret" . -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "cetera.name" . }}-leave
  labels: {{- include "cetera.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ if not $skipped }}pre-upgrade,{{ end }}pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 2
  # Shorter than Helm's default timeout, so that no member leaves after the upgrade has failed.
  activeDeadlineSeconds: 240
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: {{- include "cetera.toolSelector" (list . "leave") | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- include "cetera.podSettings" . | nindent 6 }}
      containers:
        - name: leave
          {{- include "cetera.containerSettings" . | nindent 10 }}
          command:
            - /bin/bash
            - -ec
            - |
              for ((ordinal = ${OLD_COUNT:-0} - 1; ordinal >= {{ .Values.replicaCount }}; ordinal--)); do
                {{- if $ca }}
                {{ include "cetera.issue" . }}
                {{- end }}
                ceteractl cluster leave "{{ include "cetera.name" . }}-$ordinal" --if-present
              done
          env:
            - name: OLD_COUNT
              valueFrom:
                configMapKeyRef: {name: {{ include "cetera.name" . }}-members, key: count, optional: true}
            - name: ETCDCTL_ENDPOINTS
              value: {{ include "cetera.endpoints" . }}
            {{- include "cetera.clientEnv" (merge (dict "optionalSecrets" true) .) | trim | nindent 12 }}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- if $ca }}
            - {name: cluster-ca, mountPath: /etc/cetera/ca, readOnly: true}
            - {name: issued, mountPath: /etc/cetera/client}
            {{- end }}
            {{- if $tls }}
            - {name: client-tls, mountPath: /etc/cetera/client, readOnly: true}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- if $ca }}
        {{- include "cetera.caVolume" (merge (dict "optionalSecrets" true) .) | nindent 8 }}
        - name: issued
          emptyDir: {medium: Memory}
        {{- end }}
        {{- with $tls }}
        - name: client-tls
          secret: {secretName: {{ . | quote }}, optional: true}
        {{- end }}
