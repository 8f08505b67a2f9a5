{{- $name := include "helenus.name" . }}
{{- if (.Values.networkPolicy).enabled }}
{{- $own := dict "podSelector" (dict "matchLabels" (include "helenus.labels" . | fromYaml)) }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "helenus.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "helenus.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from: [{{ toJson $own }}]
    - {ports: [{port: 9042}], from: {{ .Values.networkPolicy.clients | default list | toJson }}}
    - {ports: [{port: 9500}], from: {{ .Values.networkPolicy.metrics | default list | toJson }}}
{{- end }}
{{- if (.Values.external).enabled }}
{{- range until (int (include "helenus.size" .)) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ . }}-external
  labels: {{- include "helenus.labels" $ | nindent 4 }}
  annotations: {{ $.Values.external.annotations | default dict | toJson | replace "%d" (toString .) }}
spec:
  type: {{ $.Values.external.type | default "LoadBalancer" }}
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . }}
  ports:
    - {name: cql, port: 9042}
{{- end }}
{{- end }}
