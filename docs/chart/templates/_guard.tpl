{{/* The script of the job that runs before an upgrade or a rollback. It takes the keys root and rollback. */}}
{{- define "helenus.guard" -}}
flags=--no-decommission
{{- if .rollback }}
trap 'echo "The rollback has changed no pod. If Helm lists it as pending, run helm rollback {{ .root.Release.Name }} without a revision."' ERR
{{- else }}
trap 'echo "No pod was changed. If the ring has more nodes than replicas says, give their number. To shrink, name the smaller number in the upgrade after that."' ERR
if [ "$NAMED" != none ] && [ "$NAMED" != "${LAST_NAMED:-$RING_SIZE}" ]; then
  flags=
  trap - ERR
fi
{{- end }}
{{- if not .root.Values.restartWhileDown }}
if [ -n "$RING_SIZE" ] && [ "$TEMPLATE" != "$RING_TEMPLATE" ]; then
  flags="$flags --before-restart 12s"
fi
{{- end }}
helenus shrink "$PODS" --from "${RING_SIZE:-$REPLICAS}" --keep "$REPLICAS" --admin-token-file /secrets/admin-token $flags &
# The first process of a container gets no signal that it does not ask for.
trap "kill $!" TERM
wait $!
{{- end }}
