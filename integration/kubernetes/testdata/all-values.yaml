replicas: 5
image: {repository: registry.example/helenus, tag: "1", pullPolicy: Always, pullSecrets: [registry]}
clusterName: 'Ann''s "shop": #1'
datacenter: "1"
auth: {username: "true", existingSecret: own}
persistence: {size: 1Ti, storageClass: fast}
settings: {read_request_timeout: 7s, tombstone_failure_threshold: 10000000}
initFiles:
  1.cql: "  INSERT INTO a.b (k) VALUES ('{{ .Text }}');\r\n---\n"
tls: {secret: server}
serviceMonitor: {enabled: true, labels: {release: prometheus}}
backup: {schedule: "0 3 * * *", store: "s3://bucket/db", s3Endpoint: "https://s3.example", secret: s3, restore: monday}
extraEnv: [{name: TZ, value: UTC}]
podAnnotations: {team: shop}
nodeSelector: {disk: ssd}
tolerations: [{key: database, operator: Exists}]
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: Exists}]}]
priorityClassName: high
