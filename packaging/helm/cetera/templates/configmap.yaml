# Containers read these when they start, so a change restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "cetera.name" . }}-members
  labels: {{- include "cetera.labels" . | nindent 4 }}
data:
  count: {{ .Values.replicaCount | quote }}
  endpoints: {{ include "cetera.endpoints" . }}
  initialCluster: {{ include "cetera.initialCluster" . }}
  {{- /* A release that starts from a backup must never start without keys instead. */}}
  initialClusterState: {{ if (.Values.restore).from }}existing{{ else }}{{ .Values.initialClusterState }}{{ end }}
