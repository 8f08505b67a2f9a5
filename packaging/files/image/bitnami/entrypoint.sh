#!/bin/bash
. /opt/bitnami/scripts/cassandra-env.sh
exec "$@"
