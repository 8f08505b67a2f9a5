#!/bin/bash
# Runs the node in the foreground, after it has stopped a node that setup.sh has started.
trap 'exit 143' TERM # a container's first process gets only the signals that it traps
if [ -n "${VIA_HELENUS_ENTRY_POINT:-}" ]; then
	exit 0 # the caller is an init script, so the node runs already
fi
. /opt/bitnami/scripts/cassandra-env.sh
if pkill -F "$CASSANDRA_PID_FILE" -x helenus 2>/dev/null; then
	while pgrep -F "$CASSANDRA_PID_FILE" -x helenus >/dev/null 2>&1; do sleep 0.1; done
fi
if [ "${ALLOW_EMPTY_PASSWORD:-}" != yes ]; then
	export CASSANDRA_PASSWORD=${CASSANDRA_PASSWORD-cassandra} # init scripts log in with it
fi
VIA_HELENUS_ENTRY_POINT=yes exec "$CASSANDRA_BIN_DIR/cassandra" -f "$@"
