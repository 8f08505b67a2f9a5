# Three nodes without logins. Push the image to a registry that your cluster reads, and name it below.
apiVersion: v1
kind: Service
metadata:
  name: cassandra
spec:
  clusterIP: None
  publishNotReadyAddresses: true # the nodes look for each other before they are ready
  selector:
    app: cassandra
  ports:
    - name: cql
      port: 9042
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cassandra
spec:
  serviceName: cassandra
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: cassandra
  template:
    metadata:
      labels:
        app: cassandra
    spec:
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
      containers:
        - name: cassandra
          image: helenus:0.5.0
          ports:
            - name: internode
              containerPort: 7000
            - name: cql
              containerPort: 9042
          env:
            - name: CASSANDRA_SEEDS
              value: cassandra-0.cassandra,cassandra-1.cassandra
          resources:
            limits:
              memory: 1Gi
          readinessProbe:
            exec:
              command: [/ready-probe.sh]
            periodSeconds: 2
          lifecycle:
            preStop:
              exec:
                command: [nodetool, drain]
          volumeMounts:
            - name: data
              mountPath: /var/lib/cassandra
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
