{{- if (.Values.backup).to -}}
{{- $tls := include "cetera.tlsSecret" (list . "client") -}}
{{- $ca := include "cetera.caSecret" . -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "cetera.name" . }}-backup
  labels: {{- include "cetera.labels" . | nindent 4 }}
spec:
  # During an update, the new recorder stands by until the old one has stopped.
  replicas: 1
  selector:
    matchLabels: {{- include "cetera.toolSelector" (list . "backup") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "cetera.toolSelector" (list . "backup") | nindent 8 }}
    spec:
      {{- include "cetera.podSettings" . | nindent 6 }}
      {{- with (.Values.s3).serviceAccountName }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      containers:
        - name: backup
          {{- include "cetera.containerSettings" . | nindent 10 }}
          {{- if $ca }}
          command: [/bin/bash, -ec, '{{ include "cetera.issue" . }}; exec ceteractl backup run "$@"', backup]
          {{- else }}
          command: [/usr/local/bin/ceteractl, backup, run]
          {{- end }}
          args:
            - {{ printf "--to=%s" .Values.backup.to | quote }}
            - --spool-dir=/var/spool/cetera/backup
            - --listen-metrics=0.0.0.0:2381
            {{- range .Values.backup.encryptTo }}
            - --encrypt-to={{ . }}
            {{- end }}
            {{- range .Values.backup.extraArgs }}
            - {{ . | quote }}
            {{- end }}
          {{- with (.Values.s3).secretName }}
          envFrom:
            - secretRef: {name: {{ . | quote }}}
          {{- end }}
          env:
            - name: ETCDCTL_ENDPOINTS
              valueFrom:
                configMapKeyRef: {name: {{ include "cetera.name" . }}-members, key: endpoints}
            {{- print (include "cetera.clientEnv" .) (include "cetera.s3Env" .) | trim | nindent 12 }}
          ports:
            - {name: metrics, containerPort: 2381}
          readinessProbe:
            httpGet: {path: /metrics, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
          {{- with .Values.backup.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- else }}
          resources:
            requests: {cpu: 100m, memory: 512Mi}
            limits: {memory: 512Mi}
          {{- end }}
          volumeMounts:
            - {name: spool, mountPath: /var/spool/cetera}
            - {name: tmp, mountPath: /tmp}
            {{- if $ca }}
            - {name: cluster-ca, mountPath: /etc/cetera/ca, readOnly: true}
            - {name: issued, mountPath: /etc/cetera/client}
            {{- end }}
            {{- if $tls }}
            - {name: client-tls, mountPath: /etc/cetera/client, readOnly: true}
            {{- end }}
            {{- if (.Values.s3).caSecretName }}
            - {name: s3-ca, mountPath: /etc/cetera/s3, readOnly: true}
            {{- end }}
      volumes:
        - name: spool
          emptyDir: {}
        - name: tmp
          emptyDir: {}
        {{- if $ca }}
        {{- include "cetera.caVolume" . | nindent 8 }}
        - name: issued
          emptyDir: {medium: Memory}
        {{- end }}
        {{- with $tls }}
        - name: client-tls
          secret: {secretName: {{ . | quote }}}
        {{- end }}
        {{- with (.Values.s3).caSecretName }}
        - name: s3-ca
          secret: {secretName: {{ . | quote }}}
        {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "cetera.name" . }}-backup
  labels: {{- include "cetera.labels" . | nindent 4 }}
    app.kubernetes.io/component: backup
spec:
  clusterIP: None
  selector: {{- include "cetera.toolSelector" (list . "backup") | nindent 4 }}
  ports:
    - {name: metrics, port: 2381, targetPort: metrics}
{{- end }}
