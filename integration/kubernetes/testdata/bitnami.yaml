# The pod of Bitnami's chart 12.3.13 with its default values and init files, reduced to what reaches the node.
apiVersion: v1
kind: Service
metadata: {name: db-headless}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: db}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db-headless
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      securityContext: {fsGroup: 1001}
      containers:
        - name: cassandra
          image: helenus:0.5.0
          securityContext: {runAsUser: 1001, runAsGroup: 1001, readOnlyRootFilesystem: true}
          command:
            - bash
            - -ec
            - |
              case $POD_NAME in *-0) export CASSANDRA_PASSWORD_SEEDER=yes ;; *) export CASSANDRA_IGNORE_INITDB_SCRIPTS=1 ;; esac
              /opt/bitnami/scripts/cassandra/entrypoint.sh /opt/bitnami/scripts/cassandra/run.sh
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: CASSANDRA_CLUSTER_NAME, value: cassandra}
            - {name: CASSANDRA_SEEDS, value: db-0.db-headless.default.svc.cluster.local}
            - {name: CASSANDRA_USER, value: cassandra}
            - {name: CASSANDRA_PASSWORD_FILE, value: /opt/bitnami/cassandra/secrets/cassandra-password}
            - {name: CASSANDRA_NUM_TOKENS, value: "256"}
            - {name: CASSANDRA_DATACENTER, value: dc1}
            - {name: CASSANDRA_RACK, value: rack1}
            - {name: CASSANDRA_ENDPOINT_SNITCH, value: SimpleSnitch}
            - {name: CASSANDRA_KEYSTORE_LOCATION, value: /opt/bitnami/cassandra/certs/keystore}
            - {name: CASSANDRA_TRUSTSTORE_LOCATION, value: /opt/bitnami/cassandra/certs/truststore}
            - {name: CASSANDRA_TRANSPORT_PORT_NUMBER, value: "7000"}
            - {name: CASSANDRA_JMX_PORT_NUMBER, value: "7199"}
            - {name: CASSANDRA_CQL_PORT_NUMBER, value: "9042"}
            - {name: MAX_HEAP_SIZE, value: 768M}
          livenessProbe:
            exec: {command: [/bin/bash, -ec, 'nodetool info | grep "Native Transport active: true"']}
            initialDelaySeconds: 60
          readinessProbe:
            exec: {command: [/bin/bash, -ec, 'nodetool status | grep -E "^UN\\s+${POD_IP}"']}
          lifecycle:
            preStop:
              exec: {command: [bash, -ec, nodetool drain]}
          volumeMounts:
            - {name: data, mountPath: /bitnami/cassandra}
            - {name: secrets, mountPath: /opt/bitnami/cassandra/secrets}
            - {name: init, mountPath: /docker-entrypoint-initdb.d/configmap}
            - {name: empty, mountPath: /tmp, subPath: tmp}
            - {name: empty, mountPath: /opt/bitnami/cassandra/conf, subPath: conf}
            - {name: empty, mountPath: /opt/bitnami/cassandra/tmp, subPath: own-tmp}
            - {name: empty, mountPath: /opt/bitnami/cassandra/logs, subPath: logs}
      volumes:
        - {name: secrets, projected: {sources: [{secret: {name: db}}]}}
        - {name: init, configMap: {name: init}}
        - {name: empty, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 8Gi}}}
