{{/* The text of cassandra.yaml. The value settings overrides what the chart sets. */}}
{{- define "helenus.settings" -}}
{{- $own := dict "cluster_name" .Values.clusterName "data_file_directories" (list "/var/lib/cassandra/data")
  "authenticator" "PasswordAuthenticator" "authorizer" "CassandraAuthorizer" "system_auth_replicas" 3 "undo_window" "24h"
  "superuser_name" .Values.auth.username "superuser_password_file" "/secrets/password" "internode_secret_file" "/secrets/internode-secret" }}
{{- if .Values.tls.secret }}
{{- $_ := set $own "client_encryption_options" (dict "enabled" true "optional" false "keystore" "/tls") }}
{{- end }}
{{- if (.Values.encryption).secret }}
{{- $keys := list }}
{{- range .Values.encryption.keys | default (list "key") }}
{{- $keys = append $keys (ternary "plain" (dict "file" (print "/keys/" .)) (eq . "plain")) }}
{{- end }}
{{- $_ := set $own "encryption_at_rest" (dict "keys" $keys) }}
{{- end }}
{{- toYaml (mergeOverwrite $own .Values.settings) }}
{{- end }}
