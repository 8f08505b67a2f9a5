"""decode.py HOST QUERY...: prints an empty line for each query whose rows the driver can decode, and otherwise the error."""
import sys

from cassandra.cluster import Cluster


def read(host: str, query: str) -> str:
    # The driver closes a connection on which it cannot decode an answer, so each query gets a new one.
    with Cluster([host], protocol_version=5, schema_metadata_enabled=False, token_metadata_enabled=False) as cluster:
        try:
            list(cluster.connect().execute(query))
        except Exception as error:  # noqa: BLE001, because the driver passes on whatever its decoders raise
            return repr(error)
    return ""


for text in sys.argv[2:]:
    print(read(sys.argv[1], text))
