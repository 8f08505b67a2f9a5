"""A ring with the real driver."""

import helenus
import pytest
from cassandra import ConsistencyLevel, Unavailable, WriteFailure, WriteTimeout
from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile
from cassandra.policies import FallthroughRetryPolicy, WhiteListRoundRobinPolicy
from cassandra.query import SimpleStatement


@pytest.mark.helenus(nodes=3, cql="schema.cql", settings={"write_request_timeout": "20s", "read_request_timeout": "20s"})
def test_quorum_while_a_node_is_killed(helenus_db: helenus.Database) -> None:
    profile = ExecutionProfile(WhiteListRoundRobinPolicy([helenus_db.host]), FallthroughRetryPolicy(), ConsistencyLevel.QUORUM, request_timeout=60)
    timeouts = {"connect_timeout": 60, "control_connection_timeout": 60}
    with Cluster(**helenus_db.cluster_options, execution_profiles={EXEC_PROFILE_DEFAULT: profile}, **timeouts) as cluster:
        session = cluster.connect("shop")
        helenus_db.nodes[2].kill()
        insert = "INSERT INTO items (id, name) VALUES (2, 'saw')"
        session.execute(insert)
        assert [row.name for row in session.execute("SELECT name FROM items WHERE id IN (1, 2)")] == ["hammer", "saw"]
        with pytest.raises((Unavailable, WriteFailure, WriteTimeout)):
            session.execute(SimpleStatement(insert, consistency_level=ConsistencyLevel.ALL))
