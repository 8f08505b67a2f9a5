#!/bin/bash
# Sets the variables that the commands and init scripts of users expect. The node itself does not need them.
export CASSANDRA_BASE_DIR=/opt/bitnami/cassandra
export CASSANDRA_BIN_DIR=$CASSANDRA_BASE_DIR/bin CASSANDRA_CONF_DIR=$CASSANDRA_BASE_DIR/conf
export CASSANDRA_CONF_FILE=$CASSANDRA_CONF_DIR/cassandra.yaml CASSANDRA_PID_FILE=$CASSANDRA_BASE_DIR/tmp/cassandra.pid
export CASSANDRA_USER=${CASSANDRA_USER:-cassandra} SSL_VALIDATE=${CASSANDRA_SSL_VALIDATE:-false}
if [ -r "${CASSANDRA_PASSWORD_FILE:-}" ]; then
	CASSANDRA_PASSWORD=$(cat "$CASSANDRA_PASSWORD_FILE")
	export CASSANDRA_PASSWORD
fi
