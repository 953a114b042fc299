# The number of members. An upgrade that changes it adds or removes members, and deletes the volumes of removed ones.
replicaCount: 3
# "existing" forbids a new, empty cluster, which the members otherwise bootstrap when all their volumes are empty.
initialClusterState: new
# Confirms one change of the members' peer URLs. The upgrade that is refused without it prints the value.
confirmMembers: ""
# Confirms one upgrade that restarts members while another is down. The upgrade that is refused without it prints the value.
confirmRestart: ""
# The etcd release that a new cluster presents: "3.3" to "3.7", or latest.
initialClusterRelease: latest
clusterDomain: cluster.local
# How long pods 0 to 2 keep running after their deletion. Use at least half the time for which the cluster's DNS caches a name.
stopDelaySeconds: 15

image:
  repository: localhost/cetera
  # The chart's appVersion if empty.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Further flags, such as --auto-compaction-retention=1h, or --audit-log-path=- for an audit log on standard output.
extraArgs: []
# Further variables, as in a container. CETERA_JAVA_OPTS=-Xmx... sets the heap.
extraEnv: []

# Quotas and rate limits, such as [{prefix: /registry/events/, max-bytes: 200MiB}]. A change restarts no pod.
limits: []

# Allows a client or peer port without mutual TLS, which every pod can then reach. It turns no TLS off.
# A new release also needs it for one secret or issuer on both ports, with which every client can act as a member.
allowOpenAccess: false

# The chart renders only if both ports have mutual TLS, or with allowOpenAccess.
tls:
  clusterCa:
    # An existing secret whose key "cluster.pem" is the file of "ceteractl ca init". It gives clients and peers mutual TLS.
    secretName: ""
  # Otherwise, each side has TLS if it names a secret with the keys tls.crt, tls.key and ca.crt, or lets cert-manager write one.
  client:
    secretName: ""
    # Whether to request the certificate from cert-manager.
    certManager: false
    # Its issuer, such as {kind: ClusterIssuer, name: internal}. If empty, the chart creates a CA for this side.
    issuerRef: {}
    # Whether clients need a certificate signed by ca.crt.
    requireCertificate: true
  peer:
    secretName: ""
    certManager: false
    issuerRef: {}

auth:
  # An existing secret whose key "password" is root's. Once authentication is enabled, scaling and the backup need it.
  rootSecretName: ""

# The recorder of the continuous backup.
backup:
  # s3://BUCKET/PREFIX. Empty: no recorder.
  to: ""
  # age public keys. Empty: no encryption.
  encryptTo: []
  # Further flags of "ceteractl backup run", such as --retention=168h.
  extraArgs: []
  # If empty, it requests 100m of CPU and is limited to 512Mi of memory.
  resources: {}

# Starts a new release from a backup. A release that is already running ignores it.
restore:
  # s3://BUCKET/PREFIX. Empty: the cluster starts without keys.
  from: ""
  # An existing secret whose key "key.txt" is the age identity. It is needed only during the installation.
  identitySecretName: ""
  # Flags of "ceteractl backup restore" that choose the moment, such as --to-time=2026-01-31T09:30:00Z. Empty: --to-latest.
  args: []

# The store of backup and restore.
s3:
  # Amazon's if empty.
  endpoint: ""
  region: ""
  # An existing secret whose keys become variables: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  secretName: ""
  # An existing service account, for credentials by workload identity.
  serviceAccountName: ""
  # An existing secret whose key "ca.crt" is the store's private CA.
  caSecretName: ""
  # Further variables, as in a container.
  extraEnv: []

# An upgrade cannot change these by itself; see "Change the volumes" in docs/install.md.
persistence:
  size: 8Gi
  # The cluster's default class if empty.
  storageClassName: ""

# The maximum heap is 60% of the memory limit.
resources:
  requests:
    cpu: 250m
    memory: 1Gi
  limits:
    memory: 1Gi

# "required" keeps members on different nodes; "preferred" also fits a cluster with fewer nodes than members.
antiAffinity: required
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}

podDisruptionBudget:
  enabled: true

# Needs the Prometheus operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

# Cetera's alerts, for this release only. Needs serviceMonitor.enabled.
prometheusRule:
  enabled: false
  labels: {}
  # The URL of the directory that contains Cetera's docs directory. If empty, the links to remedies stay relative.
  runbookBaseUrl: ""

# Cetera's dashboard, in a ConfigMap for Grafana's sidecar. It shows any release, so enable it for one.
grafanaDashboard:
  enabled: false
  labels:
    grafana_dashboard: "1"

# On OpenShift, which assigns the IDs, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
