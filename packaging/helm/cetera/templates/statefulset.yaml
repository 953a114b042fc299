{{- include "cetera.checkMembership" . -}}
{{- $client := include "cetera.scheme" .Values.tls.client -}}
{{- $peer := include "cetera.scheme" .Values.tls.peer -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "cetera.name" . }}
  labels: {{- include "cetera.labels" . | nindent 4 }}
  annotations:
    cetera.dev/members: {{ include "cetera.initialCluster" . }}
spec:
  serviceName: {{ include "cetera.name" . }}-peers
  replicas: {{ .Values.replicaCount }}
  # No member is ready before a majority runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "cetera.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "cetera.labels" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      # A service named etcd would add ETCD_* variables.
      enableServiceLinks: false
      {{- with .Values.podSecurityContext }}
      securityContext: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "cetera.selector" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "cetera.selector" . | nindent 20 }}
          {{- end }}
      containers:
        - name: cetera
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/usr/local/bin/etcd]
          args:
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/etcd/data
            - --listen-client-urls={{ $client }}://0.0.0.0:2379
            - --listen-peer-urls={{ $peer }}://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls={{ $client }}://$(POD_NAME).{{ include "cetera.domain" . }}:2379
            - --initial-advertise-peer-urls={{ $peer }}://$(POD_NAME).{{ include "cetera.domain" . }}:2380
            - --initial-cluster={{ include "cetera.initialCluster" . }}
            - --initial-cluster-state={{ .Values.initialClusterState }}
            - --initial-cluster-token={{ .Release.Namespace }}.{{ include "cetera.name" . }}
            {{- if .Values.tls.client.secretName }}
            - --cert-file=/etc/cetera/client/tls.crt
            - --key-file=/etc/cetera/client/tls.key
            {{- if .Values.tls.client.requireCertificate }}
            - --trusted-ca-file=/etc/cetera/client/ca.crt
            - --client-cert-auth
            {{- end }}
            {{- end }}
            {{- if .Values.tls.peer.secretName }}
            - --peer-cert-file=/etc/cetera/peer/tls.crt
            - --peer-key-file=/etc/cetera/peer/tls.key
            - --peer-trusted-ca-file=/etc/cetera/peer/ca.crt
            - --peer-client-cert-auth
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ . | quote }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: ETCD_INITIAL_CLUSTER_RELEASE
              value: {{ .Values.initialClusterRelease | quote }}
            # A pod that has lost its volume must not vote under its old member ID.
            - name: ETCD_STRICT_JOIN_CHECK
              value: "true"
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # Liveness does not depend on a quorum, because a restart does not restore one.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 15
            failureThreshold: 8
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 10
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/etcd}
            - {name: tmp, mountPath: /tmp}
            {{- range $side, $tls := .Values.tls }}
            {{- if $tls.secretName }}
            - {name: {{ $side }}-tls, mountPath: /etc/cetera/{{ $side }}, readOnly: true}
            {{- end }}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- range $side, $tls := .Values.tls }}
        {{- if $tls.secretName }}
        - name: {{ $side }}-tls
          secret:
            secretName: {{ $tls.secretName | quote }}
        {{- end }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClassName }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size | quote }}
