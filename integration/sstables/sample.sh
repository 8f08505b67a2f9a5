#!/usr/bin/env bash
# make sample: a real Cassandra writes storage/testdata/sample anew from sample.cql, in the versions nb and da. Needs Java 17 and Maven.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
out=../../storage/testdata/sample
export JUDGE_HOST=${JUDGE_HOST:-127.0.8.9}
trap '../oracle/cassandra clean' EXIT
rm -rf "$out/live-5.0.6"
for format in nb da; do
  export JUDGE_YAML=$'materialized_views_enabled: true\ncolumn_index_size: 1KiB\nwrite_request_timeout: 60s\ncounter_write_request_timeout: 60s'
  [ $format = nb ] || JUDGE_YAML+=$'\nstorage_compatibility_mode: NONE\nsstable: {selected_format: bti}'
  ../oracle/cassandra clean
  ../oracle/cassandra java -Dorg.apache.cassandra.disable_mbean_registration=false -Dfile.encoding=UTF-8 -Dcassandra.start_native_transport=false -Dcassandra.ring_delay_ms=1000 \
    -Dcassandra.skip_wait_for_gossip_to_settle=0 -Dcassandra-foreground=yes -XX:TieredStopAtLevel=1 Sample.java sample.cql $format "$out"
done
