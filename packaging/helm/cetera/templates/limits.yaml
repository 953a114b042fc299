# Mounted as a directory, which the kubelet updates. It exists without limits too, so the first one restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "cetera.name" . }}-limits
  labels: {{- include "cetera.labels" . | nindent 4 }}
data:
  limits.yaml: |
    {{- dict "limits" (.Values.limits | default list) | toYaml | nindent 4 }}
