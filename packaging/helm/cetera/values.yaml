# The members of the new cluster. Changing it later does not change the membership; see docs/install.md.
replicaCount: 3
# "existing" after the first start: a pod with an empty volume then never bootstraps, and joins only after "member add".
initialClusterState: new
# Confirms one change of the members' peer URLs. The upgrade that is refused without it prints the value.
confirmMembers: ""
# The etcd release that a new cluster presents: "3.3" to "3.7", or latest.
initialClusterRelease: latest
clusterDomain: cluster.local

image:
  repository: localhost/cetera
  # The chart's appVersion if empty.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Further flags, such as --auto-compaction-retention=1h.
extraArgs: []
# Further variables, as in a container. CETERA_JAVA_OPTS=-Xmx... sets the heap.
extraEnv: []

# Names of existing secrets with the keys tls.crt, tls.key and ca.crt, as cert-manager writes them. Empty: no TLS.
tls:
  client:
    secretName: ""
    # Whether clients need a certificate signed by ca.crt.
    requireCertificate: true
  peer:
    secretName: ""

persistence:
  size: 8Gi
  # The cluster's default class if empty.
  storageClassName: ""

# The maximum heap is a quarter of the memory limit.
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

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
