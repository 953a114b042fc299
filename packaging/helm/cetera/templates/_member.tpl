{{/* The pod template of the members. It must not depend on replicaCount, or scaling would restart them. */}}
{{- define "cetera.memberPod" -}}
{{- $client := include "cetera.scheme" (list . "client") -}}
{{- $peer := include "cetera.scheme" (list . "peer") -}}
{{- /* With --reuse-values, a release of an older chart lacks the value. */ -}}
{{- $stopDelay := ternary .Values.stopDelaySeconds 15 (hasKey .Values "stopDelaySeconds") | int -}}
metadata:
  labels: {{- include "cetera.labels" . | nindent 4 }}
  {{- with .Values.podAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- include "cetera.podSettings" . | nindent 2 }}
  terminationGracePeriodSeconds: {{ add $stopDelay 30 }}
  affinity:
    podAntiAffinity:
      {{- if eq .Values.antiAffinity "required" }}
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {{- include "cetera.selector" . | nindent 14 }}
      {{- else }}
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: {{- include "cetera.selector" . | nindent 16 }}
      {{- end }}
  containers:
    - name: cetera
      {{- include "cetera.containerSettings" . | nindent 6 }}
      command: [/usr/local/bin/etcd]
      args:
        - --autopilot
        - --name=$(POD_NAME)
        - --data-dir=/var/lib/etcd/data
        - --listen-client-urls={{ $client }}://0.0.0.0:2379
        - --listen-peer-urls={{ $peer }}://0.0.0.0:2380
        - --listen-metrics-urls=http://0.0.0.0:2381
        - --advertise-client-urls={{ $client }}://$(POD_NAME).{{ include "cetera.domain" . }}:2379
        - --initial-advertise-peer-urls={{ $peer }}://$(POD_NAME).{{ include "cetera.domain" . }}:2380
        - --initial-cluster=$(INITIAL_CLUSTER)
        - --initial-cluster-state=$(INITIAL_CLUSTER_STATE)
        - --initial-cluster-token={{ .Release.Namespace }}.{{ include "cetera.name" . }}
        - --limits-file=/etc/cetera/limits/limits.yaml
        {{- if include "cetera.caSecret" . }}
        {{- $service := printf "%s.%s" (include "cetera.name" .) .Release.Namespace }}
        - --cluster-ca=/etc/cetera/ca/cluster.pem
        - --cluster-ca-san={{ include "cetera.name" . }},{{ $service }},{{ $service }}.svc,{{ $service }}.svc.{{ .Values.clusterDomain }}
        {{- end }}
        {{- if include "cetera.tlsSecret" (list . "client") }}
        - --cert-file=/etc/cetera/client/tls.crt
        - --key-file=/etc/cetera/client/tls.key
        {{- if .Values.tls.client.requireCertificate }}
        - --trusted-ca-file=/etc/cetera/client/ca.crt
        - --client-cert-auth
        {{- end }}
        {{- end }}
        {{- if include "cetera.tlsSecret" (list . "peer") }}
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
        {{- /* Unlike the member's default, the variable also applies to data whose release cannot be determined. */}}
        {{- if ne (toString .Values.initialClusterRelease) "latest" }}
        - name: ETCD_INITIAL_CLUSTER_RELEASE
          value: {{ .Values.initialClusterRelease | quote }}
        {{- end }}
        - name: INITIAL_CLUSTER
          valueFrom:
            configMapKeyRef: {name: {{ include "cetera.name" . }}-members, key: initialCluster}
        - name: INITIAL_CLUSTER_STATE
          valueFrom:
            configMapKeyRef: {name: {{ include "cetera.name" . }}-members, key: initialClusterState}
        {{- if include "cetera.caSecret" . }}
        - {name: CETERACTL_CLUSTER_CA, value: /etc/cetera/ca/cluster.pem}
        {{- end }}
        {{- with (.Values.auth).rootSecretName }}
        - {name: ETCD_JOIN_USER, value: root}
        - name: ETCD_JOIN_PASSWORD
          valueFrom:
            secretKeyRef: {name: {{ . | quote }}, key: password}
        {{- end }}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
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
      {{- if $stopDelay }}
      {{- /*
      Two members that restart in a row cannot connect while DNS has both their old addresses, so the third must keep running.
      It stops two delays after the first has started. Kubernetes can ignore minReadySeconds with the policy Parallel.
      Updates end with pods 2, 1 and 0. Only these wait, so that a large cluster's update is not longer by a delay for each member.
      */}}
      lifecycle:
        preStop:
          exec:
            command: [/usr/bin/bash, -c, 'case $POD_NAME in *-[012]) busybox sleep {{ $stopDelay }} ;; esac']
      {{- end }}
      resources: {{- toYaml .Values.resources | nindent 8 }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/etcd}
        - {name: tmp, mountPath: /tmp}
        - {name: limits, mountPath: /etc/cetera/limits, readOnly: true}
        {{- if include "cetera.caSecret" . }}
        - {name: cluster-ca, mountPath: /etc/cetera/ca, readOnly: true}
        {{- end }}
        {{- range $side := list "client" "peer" }}
        {{- with include "cetera.tlsSecret" (list $ $side) }}
        - {name: {{ $side }}-tls, mountPath: /etc/cetera/{{ $side }}, readOnly: true}
        {{- end }}
        {{- end }}
  volumes:
    - name: tmp
      emptyDir: {}
    - name: limits
      configMap:
        name: {{ include "cetera.name" . }}-limits
    {{- if include "cetera.caSecret" . }}
    {{- include "cetera.caVolume" . | nindent 4 }}
    {{- end }}
    {{- range $side := list "client" "peer" }}
    {{- with include "cetera.tlsSecret" (list $ $side) }}
    - name: {{ $side }}-tls
      secret:
        secretName: {{ . | quote }}
    {{- end }}
    {{- end }}
{{- end -}}
