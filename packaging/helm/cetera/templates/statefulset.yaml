{{- include "cetera.checkAccess" . -}}
{{- include "cetera.checkUpgrade" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "cetera.name" . }}
  labels: {{- include "cetera.labels" . | nindent 4 }}
  # The next upgrade compares these with its own.
  annotations:
    cetera.dev/members: {{ include "cetera.initialCluster" . }}
    cetera.dev/pod-template: {{ include "cetera.memberPod" . | sha256sum | quote }}
spec:
  serviceName: {{ include "cetera.name" . }}-peers
  replicas: {{ .Values.replicaCount }}
  # No member is ready before a majority runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "cetera.selector" . | nindent 6 }}
  template: {{- include "cetera.memberPod" . | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec: {{- include "cetera.claimSpec" . | nindent 8 }}
