#!/usr/bin/env bash
# make oracle: asks a freshly started Cassandra every statement of the scripts and records what it says, then compares a
# Helenus (HELENUS_BIN, or built) with that. Ends with failure when anything differs that integration/oracle/deviations.md does not explain.
#
# Arguments are scripts; without them all, those too that need other settings: on views, user functions and roles. The Cassandra is stopped
# afterwards unless JUDGE_KEEP=1.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
was_running=$(oracle/cassandra status)
[ "$was_running" = running ] || oracle/cassandra clean
[ "${JUDGE_KEEP:-0}" = 1 ] || [ "$was_running" = running ] || trap 'oracle/cassandra stop' EXIT
go build -o ../.cache/judge/judge ./cmd/judge
address=$(oracle/cassandra start | tail -1)
echo "Cassandra at $address:"
../.cache/judge/judge -addr "$address" -record "$@"
echo "Helenus:"
code=0
../.cache/judge/judge "$@" || code=1
[ $# = 0 ] || exit $code

# with SCRIPTS NAME SETTING..: the same with a Cassandra and a Helenus that have other settings of cassandra.yaml.
# ONLY_CASSANDRA is one more line, which Helenus does not get.
with() {
  local scripts=$1 name=$2 setting
  shift 2
  JUDGE_YAML=$(printf '%s\n' "$@" "${ONLY_CASSANDRA:-}")
  export JUDGE_YAML JUDGE_HOST=127.0.8.4
  oracle/cassandra clean
  address=$(oracle/cassandra start | tail -1)
  echo "Cassandra with $name at $address:"
  ../.cache/judge/judge -addr "$address" -record "$scripts"/*.cql
  echo "Helenus:"
  for setting; do
    name=${setting%%: *}
    set -- "$@" "HELENUS_${name^^}=${setting#*: }"
    shift
  done
  env "$@" ../.cache/judge/judge "$scripts"/*.cql || code=1
  oracle/cassandra stop
}
trap 'JUDGE_HOST=127.0.8.4 oracle/cassandra stop; [ "${JUDGE_KEEP:-0}" = 1 ] || [ "$was_running" = running ] || JUDGE_HOST= oracle/cassandra stop' EXIT
with oracle/scripts/views 'materialized views' 'materialized_views_enabled: true'
with oracle/scripts/userfunctions 'user functions' 'user_defined_functions_enabled: true'
with oracle/scripts/auth 'roles' 'authenticator: PasswordAuthenticator' 'authorizer: CassandraAuthorizer' 'roles_validity: 0ms' \
  'permissions_validity: 0ms' 'credentials_validity: 0ms' 'materialized_views_enabled: true'
with oracle/scripts/compact 'compact tables' 'drop_compact_storage_enabled: true' 'materialized_views_enabled: true'
with oracle/scripts/sasi 'SASI indexes' 'sasi_indexes_enabled: true'
with oracle/scripts/masks 'masks' 'authenticator: PasswordAuthenticator' 'authorizer: CassandraAuthorizer' 'roles_validity: 0ms' \
  'permissions_validity: 0ms' 'credentials_validity: 0ms' 'materialized_views_enabled: true' 'user_defined_functions_enabled: true' \
  'dynamic_data_masking_enabled: true'
ONLY_CASSANDRA='accord: {enabled: true}' JUDGE_VERSION=6.0-alpha2 HELENUS_CQL_DIALECT=6.0 with oracle/scripts/dialect6 'the dialect 6.0' 'materialized_views_enabled: true' \
  'user_defined_functions_enabled: true'

# The scripts that call nodetool have their settings in a file.
export JUDGE_FLAGS=-Dcassandra.disk_usage.monitor_interval_ms=100
JUDGE_YAML=$(cat oracle/scripts/policy/cassandra.yaml)
oracle/cassandra clean
address=$(oracle/cassandra start | tail -1)
nodetool="oracle/cassandra java org.apache.cassandra.tools.NodeTool -p $(oracle/cassandra jmx)"
../.cache/judge/judge -addr "$address" -nodetool "$nodetool" -record oracle/scripts/policy/*.cql
go test -count=1 -run TestPolicy ./oracle || code=1
exit $code
