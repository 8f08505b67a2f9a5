# What cass-operator 1.32 makes of a data center with one rack, reduced to what reaches the node. NAME is the data center.
# The second init container stands for the operator's config builder. The last variables are a user's, for backups.
apiVersion: v1
kind: Service
metadata: {name: NAME-seed-service}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {dc: NAME, seed: "true"}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: NAME}
spec:
  replicas: 0
  podManagementPolicy: Parallel
  selector: {matchLabels: {dc: NAME}}
  template:
    metadata: {labels: {dc: NAME}}
    spec:
      securityContext: {runAsUser: 999, runAsGroup: 999, fsGroup: 999}
      initContainers:
        - name: base
          image: helenus:first
          command: [/bin/sh, -c, cp -rf /etc/cassandra/* /base/]
          volumeMounts: [{name: base, mountPath: /base}]
        - name: builder
          image: helenus:first
          command:
            - sh
            - -ec
            - |
              { cat /base/cassandra-env.sh; echo 'JVM_OPTS="$JVM_OPTS -Dcassandra.settings.read_request_timeout=7s"'; } > /config/cassandra-env.sh
              printf 'dc=NAME\nrack=r1\n' > /config/cassandra-rackdc.properties
              grep -v -E '^(listen_address|endpoint_snitch|authenticator|authorizer):' /base/cassandra.yaml > /config/cassandra.yaml
              cat >> /config/cassandra.yaml <<END
              listen_address: $POD_IP
              broadcast_rpc_address: $POD_IP
              endpoint_snitch: GossipingPropertyFileSnitch
              authenticator: PasswordAuthenticator
              authorizer: CassandraAuthorizer
              seed_provider:
                - class_name: org.apache.cassandra.locator.K8SeedProvider
                  parameters: [{seeds: "NAME-seed-service,NAME-additional-seed-service"}]
              END
          env: [{name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]
          volumeMounts: [{name: base, mountPath: /base}, {name: config, mountPath: /config}]
      containers:
        - name: cassandra
          image: helenus:first
          securityContext: {readOnlyRootFilesystem: true}
          env:
            - {name: USE_MGMT_API, value: "true"}
            - {name: MGMT_API_EXPLICIT_START, value: "true"}
            - {name: MGMT_API_LISTEN_TCP_PORT, value: "8080"}
            - {name: HELENUS_ADMIN_ADDRESS, value: 0.0.0.0}
            - {name: HELENUS_ADMIN_TOKEN_FILE, value: /token/token}
          envFrom: [{secretRef: {name: s3}}]
          livenessProbe: {httpGet: {path: /api/v0/probes/liveness, port: 8080}, initialDelaySeconds: 15, periodSeconds: 15}
          readinessProbe: {httpGet: {path: /api/v0/probes/readiness, port: 8080}}
          lifecycle:
            preStop:
              exec: {command: [curl, -X, POST, -s, -m, "0", -o, /dev/null, --show-error, --fail, "http://localhost:8080/api/v0/ops/node/drain"]}
          volumeMounts:
            - {name: config, mountPath: /config}
            - {name: logs, mountPath: /var/log/cassandra}
            - {name: server-data, mountPath: /var/lib/cassandra}
            - {name: tmp, mountPath: /tmp}
            - {name: etc, mountPath: /etc/cassandra}
            - {name: token, mountPath: /token}
      volumes:
        - {name: base, emptyDir: {}}
        - {name: config, emptyDir: {}}
        - {name: logs, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: etc, emptyDir: {}}
        - {name: token, secret: {secretName: token}}
  volumeClaimTemplates:
    - metadata: {name: server-data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
