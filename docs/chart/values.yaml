# For a parent chart, which names this value as the condition of its dependency.
enabled: true

# The number of nodes. They spread over zones and machines. Take 1, or at least 3: two nodes need each other for logins.
# Without a number, an install has one node and an upgrade keeps the present size.
replicas:

image:
  repository: helenus
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# These three cannot change after the first start.
clusterName: Test Cluster
datacenter: datacenter1
clusterDomain: cluster.local

auth:
  # The first superuser. Without a password the chart draws one. A later change of either has no effect: use ALTER ROLE.
  username: cassandra
  password: ""
  # A Secret of your own with the keys password, internode-secret (32 bytes or more) and admin-token (16 or more).
  # Tools that only render the chart, such as Argo CD, need it: they would draw new secrets each time.
  existingSecret: ""

persistence:
  # An upgrade with another size says how the volumes are enlarged.
  size: 10Gi
  # The default is the cluster's own.
  storageClass: ""

# The memory limit sizes the node.
resources:
  requests:
    cpu: 100m
    memory: 512Mi
  limits:
    memory: 512Mi

# Settings of cassandra.yaml, such as read_request_timeout: 10s.
settings: {}

# *.cql and *.sh files by name. The first node runs them once.
initFiles: {}

tls:
  # A Secret of the type kubernetes.io/tls. With it, clients need TLS. A renewed certificate needs no restart.
  secret: ""

encryption:
  # A Secret with keys from helenus keygen. With it, the nodes encrypt their files, and backups are encrypted too.
  secret: ""
  # The entries of that Secret that the nodes use. New files get the first one. The word plain in the first place turns encryption off.
  keys: [key]
  # The entry of that Secret that encrypts backups. Keep it as long as its backups. The default is the entry backup. If the Secret has no
  # such entry, it is the entry key, which you must then keep after a rotation of the nodes' key.
  backupKey: ""

serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

backup:
  # A schedule as for cron, such as "0 3 * * *".
  schedule: ""
  # s3://BUCKET/PREFIX, which needs s3Endpoint, or az://CONTAINER/PREFIX.
  store: ""
  s3Endpoint: ""
  # A Secret with variables such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. An account with a cloud's identity needs none.
  secret: ""
  # An account for the backups and the restore alone, so that the nodes get no access to the store. The default is the nodes' account.
  serviceAccount:
    create: false
    # With create, the default is the release's name and -backup.
    name: ""
    annotations: {}
  # Further labels for the pods of the backups and the restore, and further variables by name, such as AZURE_STORAGE_ACCOUNT.
  podLabels: {}
  env: {}
  # Further flags for both helenus backup and helenus restore, such as --s3-sse=aws:kms.
  flags: []
  # The name of a backup in the store, or "newest". helm install restores it into the new ring.
  restore: ""
  # Whether that backup is restored even if it is partial, and so lacks rows.
  restorePartial: false
  # Whether that backup is restored even if this ring lacks the logins or permissions that protected its data.
  restoreInsecure: false
  # Whether one pod for each node copies that node's share of a backup. It needs Kubernetes 1.29.
  perNode: false
  # How many backups the schedule keeps. 0 keeps all.
  keep: 0
  # A backup that takes longer is ended, so that the next one can begin.
  deadlineSeconds: 43200

# The pods of the backups, of the restore and of the checks before an upgrade.
jobs:
  # A quota refuses pods without a memory limit. If you give none, the limit is 1Gi, or the request if that is 1000Mi or more.
  resources:
    requests:
      cpu: 50m
      memory: 64Mi
  podAnnotations: {}

# No pod calls Kubernetes. An account serves for a policy, or for a cloud's identity.
serviceAccount:
  create: false
  # With create, the default is the release's name.
  name: ""
  annotations: {}

# With openshift, the pods name no user and no group, so that the platform assigns them.
openshift: false
# Further fields of the pods' securityContext.
podSecurityContext: {}

networkPolicy:
  # Only the release's own pods reach the ports for nodes and for nodetool.
  enabled: false
  # The peers that reach the port for clients, and those that read the metrics. An empty list allows all.
  clients: []
  metrics: []

# A Service for each pod, for clients outside the cluster. All drivers are then told these addresses.
external:
  enabled: false
  type: LoadBalancer
  # The name that leads to each Service, with %d for the number of the pod, such as db-%d.example.com.
  hostPattern: ""
  # %d in a value stands for the number of the pod.
  annotations: {}

# Lets an upgrade restart the pods although one is down. A second replica then stops for a while.
restartWhileDown: false
terminationGracePeriodSeconds: 60

extraEnv: []
extraVolumes: []
extraVolumeMounts: []
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
