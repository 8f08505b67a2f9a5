{{- $name := include "helenus.name" . }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "helenus.labels" . | nindent 4 }}
spec:
  selector: {{- include "helenus.selector" . | nindent 4 }}
  ports:
    - {name: cql, port: 9042}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels: {{- include "helenus.selector" . | nindent 4 }}
spec:
  clusterIP: None
  # The nodes look for each other before they are ready.
  publishNotReadyAddresses: true
  selector: {{- include "helenus.selector" . | nindent 4 }}
  ports:
    - {name: internode, port: 7000}
    - {name: admin, port: 7199}
    - {name: metrics, port: 9500}
{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels: {{ merge (include "helenus.labels" . | fromYaml) .Values.serviceMonitor.labels | toJson }}
spec:
  selector:
    matchLabels: {{- include "helenus.selector" . | nindent 6 }}
  endpoints:
    - {port: metrics, path: /metrics, interval: {{ .Values.serviceMonitor.interval | quote }}}
{{- end }}
