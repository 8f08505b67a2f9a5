#!/bin/bash
# Starts the node in the background, so that the caller can use cqlsh before it calls run.sh.
. /opt/bitnami/scripts/cassandra-env.sh
exec /opt/bitnami/scripts/cassandra/run.sh --background -p "$CASSANDRA_PID_FILE"
