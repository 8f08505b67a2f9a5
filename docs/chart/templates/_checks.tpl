{{/* The values that a running ring cannot change, as JSON. */}}
{{- define "helenus.fixedValues" -}}
{{- $v := .Values }}
{{- dict "clusterName" $v.clusterName "datacenter" $v.datacenter "clusterDomain" $v.clusterDomain
  "persistence.size" $v.persistence.size "persistence.storageClass" $v.persistence.storageClass | toJson }}
{{- end }}

{{/*
Ends an upgrade that would harm the ring, before any hook runs. Most such upgrades have only lost a value, because they lack
--reuse-values. A tool that renders the chart without a cluster gets none of these checks.
*/}}
{{- define "helenus.checks" -}}
{{- $name := include "helenus.name" . }}
{{- $namespace := .Release.Namespace }}
{{- with $live := lookup "apps/v1" "StatefulSet" $namespace $name }}

{{- $now := include "helenus.fixedValues" $ | fromJson }}
{{- range $key, $was := dig "metadata" "annotations" "helenus/fixed-values" "{}" $live | fromJson }}
{{- $advice := "" }}
{{- if eq $key "persistence.size" }}
{{- $advice = printf ". To enlarge the volumes, give each claim the new size with kubectl patch pvc, run kubectl delete statefulset %s --cascade=orphan, and repeat this upgrade" $name }}
{{- end }}
{{- if ne $was (get $now $key) }}
{{- fail (printf "%s is %q in this release, and cannot become %q: give the same value, or --reuse-values%s" $key $was (get $now $key) $advice) }}
{{- end }}
{{- end }}

{{- range $live.spec.template.spec.volumes }}
{{- if and (eq .name "secrets") (ne .secret.secretName (include "helenus.secret" $)) }}
{{- $was := dig "data" "internode-secret" "" (lookup "v1" "Secret" $namespace .secret.secretName) }}
{{- if and $was (ne $was (dig "data" "internode-secret" "" (lookup "v1" "Secret" $namespace (include "helenus.secret" $)))) }}
{{- fail (printf "the nodes know each other by the internode-secret of the Secret %s, and %s does not have the same: check auth.existingSecret" .secret.secretName (include "helenus.secret" $)) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The controller restarts the pod with the highest number first, and does not wait for a lower one that is down. */}}
{{- if and (not $.Values.restartWhileDown) (ne (dig "metadata" "annotations" "checksum/pods" "" $live) (include "helenus.nodePod" $ | sha256sum)) }}
{{- $size := int $live.spec.replicas }}
{{- $ready := 0 }}
{{- $down := "" }}
{{- range untilStep (int (sub $size 1)) -1 -1 }}
{{- $pod := printf "%s-%d" $name . }}
{{- $isReady := false }}
{{- range dig "status" "conditions" list (lookup "v1" "Pod" $namespace $pod) }}
{{- $isReady = or $isReady (and (eq .type "Ready") (eq .status "True")) }}
{{- end }}
{{- if $isReady }}
{{- $ready = add1 $ready }}
{{- else if $ready }}
{{- $down = $pod }}
{{- end }}
{{- end }}
{{- if and $down (gt (mul 2 $ready) $size) }}
{{- fail (printf "%s is down, and this upgrade would restart the other pods: wait until it is ready, or set restartWhileDown=true if the upgrade is to mend it" $down) }}
{{- end }}
{{- end }}

{{- end }}
{{- end }}
