{{/* The template of the pods that are nodes. When it changes, the pods restart one by one. */}}
{{- define "helenus.nodePod" -}}
{{- $name := include "helenus.name" . -}}
metadata:
  labels: {{ merge (include "helenus.selector" . | fromYaml) (.Values.podLabels | default dict) | toJson }}
  annotations:
    checksum/settings: {{ include "helenus.settings" . | sha256sum }}
    {{- with .Values.podAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- include "helenus.pod" . | nindent 2 }}
  {{- with include "helenus.account" . }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | default 60 }}
  {{- with .Values.priorityClassName }}
  priorityClassName: {{ quote . }}
  {{- end }}
  {{- with .Values.affinity }}
  affinity: {{ toJson . }}
  {{- end }}
  topologySpreadConstraints:
    {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
    - topologyKey: {{ . }}
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels: {{- include "helenus.selector" $ | nindent 10 }}
    {{- end }}
  containers:
    - name: helenus
      {{- include "helenus.container" . | nindent 6 }}
      command:
        - bash
        - -ec
        - |
          # A node cannot change its rack, so the volume keeps the first one.
          rack=/var/lib/cassandra/rack
          [ -s $rack ] || { echo "${ZONE:-${ALPHA_ZONE:-rack1}}" > $rack; sync $rack; }
          export HELENUS_RACK=`cat $rack`
          # A pod that an earlier shrink has left behind joins again. One that is about to go must not.
          [ "${POD_NAME##*-}" -ge "$WANTED_SIZE" ] || export HELENUS_REJOIN=true
          {{- if (.Values.external).enabled }}
          export CASSANDRA_BROADCAST_RPC_ADDRESS={{ required "external.hostPattern is missing" .Values.external.hostPattern | replace "%d" "${POD_NAME##*-}" }}
          {{- end }}
          exec docker-entrypoint.sh cassandra -f
      env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: ZONE
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
        - name: ALPHA_ZONE # the label's name in Kubernetes 1.33 and 1.34
          valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.k8s.io/zone']"}}
        - name: WANTED_SIZE
          valueFrom: {configMapKeyRef: {name: {{ $name }}-wanted, key: size}}
        - name: CASSANDRA_SEEDS
          valueFrom: {configMapKeyRef: {name: {{ $name }}-ring, key: seeds}}
        - name: CASSANDRA_LISTEN_ADDRESS
          valueFrom: {fieldRef: {fieldPath: status.podIP}}
        - {name: CASSANDRA_CONF, value: /etc/helenus}
        - {name: CASSANDRA_LOG_DIR, value: ""}
        - {name: HELENUS_STABLE_NAME, value: "$(POD_NAME).{{ $name }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}"}
        - {name: HELENUS_STAY_IN_DEFAULT_RACK, value: "true"} # a ring may have begun before Kubernetes told pods their zones
        - {name: HELENUS_DC, value: {{ .Values.datacenter | quote }}}
        - {name: HELENUS_INSECURE, value: "false"}
        - {name: HELENUS_ADMIN_ADDRESS, value: 0.0.0.0}
        - {name: HELENUS_ADMIN_TOKEN_FILE, value: /secrets/admin-token}
        - {name: HELENUS_METRICS_ADDRESS, value: ":9500"}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        - {name: cql, containerPort: 9042}
        - {name: internode, containerPort: 7000}
        - {name: admin, containerPort: 7199}
        - {name: metrics, containerPort: 9500}
      readinessProbe:
        httpGet: {path: /ready, port: metrics}
        periodSeconds: 2
        timeoutSeconds: 5
      # The port answers while the node starts or joins, so a long join is not cut off.
      livenessProbe:
        httpGet: {path: /health, port: metrics}
        periodSeconds: 10
        timeoutSeconds: 10
        failureThreshold: 6
      resources: {{ toJson .Values.resources }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/cassandra}
        - {name: settings, mountPath: /etc/helenus, readOnly: true}
        - {name: init, mountPath: /docker-entrypoint-initdb.d, readOnly: true}
        - {name: secrets, mountPath: /secrets, readOnly: true}
        - {name: tmp, mountPath: /tmp}
        {{- if .Values.tls.secret }}
        - {name: tls, mountPath: /tls, readOnly: true}
        {{- end }}
        {{- if (.Values.encryption).secret }}
        - {name: keys, mountPath: /keys, readOnly: true}
        {{- end }}
        {{- range .Values.extraVolumeMounts }}
        - {{ toJson . }}
        {{- end }}
  volumes:
    - {name: settings, configMap: {name: {{ $name }}}}
    - {name: init, configMap: {name: {{ $name }}-init}}
    - {name: secrets, secret: {secretName: {{ include "helenus.secret" . | quote }}, defaultMode: 288}}
    - {name: tmp, emptyDir: {}}
    {{- with .Values.tls.secret }}
    - {name: tls, secret: {secretName: {{ quote . }}, defaultMode: 288}}
    {{- end }}
    {{- with (.Values.encryption).secret }}
    - {name: keys, secret: {secretName: {{ quote . }}, defaultMode: 288}}
    {{- end }}
    {{- range .Values.extraVolumes }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
