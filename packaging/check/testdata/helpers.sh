# The functions that the checks of setups can call. A check is ended if it takes too long.

await() { { until "$@"; do sleep 0.3; done; } >/dev/null 2>&1; }
not() { if "$@"; then return 1; fi; }
ready() { await /ready-probe.sh; }
# Like a published port, 127.0.0.9 reaches only a node that listens at all addresses. The variable login has options of cqlsh.
cql() { SSL_VALIDATE=false cqlsh 127.0.0.9 $login -e "$1"; }
gives() { cql "$1" | grep -F -- "$2"; }
setting() { gives "SELECT value FROM system_views.settings WHERE name = '$1'" "$2"; }
loaded() { gives 'SELECT v FROM k.t' written; }
logged() { grep -F -- "$1" "${CASSANDRA_HOME:-/opt/bitnami/cassandra}/logs/system.log"; }
# needs checks that a plain client is refused, and that one with the given options is served. Later statements use those options.
needs() { login=; not cql 'SHOW HOST'; login=$*; cql 'SHOW HOST'; }
