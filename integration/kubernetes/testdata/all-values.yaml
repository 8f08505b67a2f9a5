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
encryption: {secret: keys, keys: [new, old], backupKey: backup}
serviceMonitor: {enabled: true, labels: {release: prometheus}}
backup: {schedule: "0 3 * * *", store: "s3://bucket/db", s3Endpoint: "https://s3.example", secret: s3, restore: monday, keep: 7, deadlineSeconds: 3600,
  serviceAccount: {create: true, annotations: {role: backups}}, podLabels: {identity: "true"}, env: {AWS_REGION: here}, flags: [--s3-sse=AES256]}
extraEnv: [{name: TZ, value: UTC}]
podAnnotations: {team: shop}
nodeSelector: {disk: ssd}
tolerations: [{key: database, operator: Exists}]
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: Exists}]}]
priorityClassName: high
enabled: true
jobs: {resources: {limits: {memory: 1Gi}}, podAnnotations: {sidecar.istio.io/inject: "false"}}
serviceAccount: {create: true, annotations: {role: backups}}
openshift: true
podSecurityContext: {supplementalGroups: [7]}
networkPolicy: {enabled: true, clients: [{podSelector: {matchLabels: {app: shop}}}]}
external: {enabled: true, hostPattern: db-%d.example.com, annotations: {hostname: db-%d.example.com}}
restartWhileDown: true
terminationGracePeriodSeconds: 300
extraVolumes: [{name: audit, emptyDir: {}}]
extraVolumeMounts: [{name: audit, mountPath: /audit}]
podLabels: {team: shop}
