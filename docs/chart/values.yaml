# The number of nodes. They spread over zones and machines. Take 1, or at least 3: two nodes need each other for logins.
replicas: 1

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

serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

backup:
  # A schedule as for cron, such as "0 3 * * *".
  schedule: ""
  # s3://BUCKET/PREFIX
  store: ""
  s3Endpoint: ""
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  secret: ""
  # The name of a backup in the store, or "newest". helm install restores it into the new ring.
  restore: ""

extraEnv: []
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
