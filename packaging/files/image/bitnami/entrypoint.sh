#!/bin/bash
trap 'exit 0' TERM # a container's first process would ignore the signal
. /opt/bitnami/scripts/cassandra-env.sh
exec "$@"
