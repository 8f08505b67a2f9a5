#!/bin/bash
trap 'exit 143' TERM # a container's first process gets only the signals that it traps
. /opt/bitnami/scripts/cassandra-env.sh
exec "$@"
