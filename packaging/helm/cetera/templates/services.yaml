apiVersion: v1
kind: Service
metadata:
  name: {{ include "cetera.name" . }}
  labels: {{- include "cetera.labels" . | nindent 4 }}
spec:
  selector: {{- include "cetera.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 2379, targetPort: client}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "cetera.name" . }}-peers
  labels: {{- include "cetera.labels" . | nindent 4 }}
    app.kubernetes.io/component: peers
    # etcd's alert rules select the jobs whose name contains "etcd".
    cetera.dev/job: {{ include "cetera.name" . }}-etcd
spec:
  clusterIP: None
  # Members have to find each other in order to become ready.
  publishNotReadyAddresses: true
  selector: {{- include "cetera.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 2379, targetPort: client}
    - {name: peer, port: 2380, targetPort: peer}
    - {name: metrics, port: 2381, targetPort: metrics}
