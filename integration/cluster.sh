#!/bin/sh
# A cluster of three nodes on this machine, each a process with its data in a folder of its own. They end together: at Ctrl-C, or with an error when
# one of them ends by itself, as where a port is taken. HELENUS_PORT, HELENUS_INTERNODE_PORT and HELENUS_ADMIN_PORT choose other ports.
# cluster.sh COMMAND [FOLDER]
set -eu
bin=$1 dir=${2:-helenus-cluster} pids=

# finish ends all nodes in good order, and this script with a code.
finish() {
	trap '' INT TERM HUP
	[ -z "$pids" ] || kill $pids 2>/dev/null || true
	wait
	exit "$1"
}
trap 'finish 0' INT TERM HUP

# A Mac has only 127.0.0.1. There the nodes share it, and each takes the next ports. A node tries its address before
# its folder, so one with an impossible folder tells whether the address exists.
shared=
case $("$bin" start --listen-address 127.0.0.3 --port 0 --data-dir /dev/null/none 2>&1) in
*"not an address of this machine"*) shared=yes ;;
esac

mkdir -p "$dir"
for i in 1 2 3; do
	host=127.0.0.$i step=0
	[ -z "$shared" ] || host=127.0.0.1 step=$((i - 1))
	port=$((${HELENUS_PORT:-9042} + step)) internode=${HELENUS_INTERNODE_PORT:-7000} admin=$((${HELENUS_ADMIN_PORT:-7199} + step))
	log=$dir/$i.log.pipe
	rm -f "$log"
	mkfifo "$log"
	(trap '' INT TERM HUP; while IFS= read -r line; do printf 'node %s  %s\n' "$i" "$line"; done) <"$log" &
	"$bin" start --data-dir "$dir/$i" --seeds "127.0.0.1:$internode" --listen-address $host --internode-address $host --admin-address $host \
		--port $port --internode-port $((internode + step)) --admin-port $admin >"$log" 2>&1 &
	pids="$pids $!"
done

while sleep 1; do
	i=0
	for pid in $pids; do
		i=$((i + 1))
		kill -0 "$pid" 2>/dev/null && continue
		code=0
		wait "$pid" || code=$?
		echo "node $i has ended with $code: the others are stopped" >&2
		[ "$code" -ne 0 ] || code=1
		finish "$code"
	done
done
