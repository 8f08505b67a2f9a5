"""make bulk: DuckDB, pyarrow, pandas and Spark exchange files with helenus unload and load. Real kills interrupt both commands."""

import datetime as dt
import os
import subprocess
import sys
import tempfile
import time
import uuid
from collections.abc import Callable
from decimal import Decimal
from pathlib import Path
from typing import Any

import duckdb
import pandas as pd
import pyarrow as pa
import pyarrow.csv
import pyarrow.parquet as pq
from pyspark.sql import SparkSession

HELENUS = os.path.abspath(sys.argv[1])
ID = uuid.UUID("a386b5f0-4ab6-11eb-8249-000000000000")
AT = dt.datetime(2024, 2, 29, 10, 0, 0, 123000, dt.UTC)
TEXT = 'é "a", C:\\new\nline'

# Each column has a type, a CQL literal, and the value that the other tools must see.
PLAIN: list[tuple[str, str, Any]] = [
    ("int", "-7", -7), ("text", f"'{TEXT}'", TEXT), ("double", "0.25", 0.25), ("boolean", "true", True),
    ("timestamp", "'2024-02-29 10:00:00.123Z'", AT), ("date", "'2024-02-29'", AT.date()),
]
ALL = [
    *PLAIN, ("tinyint", "-128", -128), ("smallint", "300", 300), ("bigint", str(2**63 - 1), 2**63 - 1), ("float", "1.5", 1.5), ("ascii", "''", ""),
    ("varint", str(10**30), Decimal(10**30)), ("decimal", "-1.25", Decimal("-1.25")), ("blob", "0x00ff", b"\0\xff"), ("uuid", str(ID), ID),
    ("timeuuid", str(ID), ID), ("time", "'09:30:00.000001'", dt.time(9, 30, 0, 1)), ("inet", "'::1'", "::1"),
    ("duration", "1mo2d3ns", {"months": 1, "days": 2, "nanoseconds": 3}), ("list<frozen<list<int>>>", "[[1, 2], [], [3]]", [[1, 2], [], [3]]),
    ("set<text>", "{'a', 'b'}", ["a", "b"]), ("map<int, frozen<u>>", "{1: {z: 2, a: ['x']}, 3: {z: 4}}", {1: {"z": 2, "a": ["x"]}, 3: {"z": 4, "a": None}}),
    ("tuple<int, text>", "(null, 'a')", {"_1": None, "_2": "a"}), ("vector<float, 2>", "[0.5, 2]", [0.5, 2.0]),
]


def command(*args: str) -> list[str]:
    address = Path("ready").read_text().split()[0]
    return [HELENUS, *args, *(address.split(":") if args[0] == "cqlsh" else ["-d", address])]


def helenus(*args: str, code: int = 0) -> str:
    done = subprocess.run(command(*args), capture_output=True, text=True, check=False)
    assert done.returncode == code, f"{args}: {done.stderr}"
    return done.stdout + done.stderr


def fill(columns: list[tuple[str, str, Any]]) -> None:
    """Makes the tables k.a and k.b. The first gets a row of values and a row of nulls, and is unloaded to a.parquet."""
    definition = ", ".join(f"v{i} {c[0]}" for i, c in enumerate(columns))
    values = ", ".join(f"v{i} = {c[1]}" for i, c in enumerate(columns))
    tables = "".join(f"DROP TABLE IF EXISTS k.{t}; CREATE TABLE k.{t} (k int PRIMARY KEY, {definition});" for t in "ab")
    helenus("cqlsh", "-e", f"{tables} UPDATE k.a SET {values} WHERE k = 1; INSERT INTO k.a (k) VALUES (2)")
    helenus("unload", "k.a", "a.parquet", "--overwrite")


def loads_equal(name: str, write: Callable[[str], object]) -> None:
    write(name)
    helenus("cqlsh", "-e", "TRUNCATE k.b")
    helenus("load", "k.b", name)
    want, got = (helenus("cqlsh", "-e", f"SELECT JSON * FROM k.{t}") for t in "ab")
    assert got == want, f"{name}: {got} {want}"
    print("loads equal:", name)


def by_duckdb(options: str) -> Callable[[str], object]:
    return lambda name: duckdb.sql(f"COPY (FROM 'a.parquet') TO '{name}' ({options})")


def all_types() -> None:
    fill(ALL)
    want = [{"k": k} | {f"v{i}": c[2] if k == 1 else None for i, c in enumerate(ALL)} for k in (1, 2)]
    for codec in "gzip", "zstd", "none":
        helenus("unload", "k.a", f"{codec}.parquet", "--decimal-scale", "2", "--compression", codec)
    for name in "a.parquet", "gzip.parquet", "zstd.parquet", "none.parquet":
        found = duckdb.sql(f"FROM '{name}'")
        for rows in pq.read_table(name).to_pylist(maps_as_pydicts="strict"), [dict(zip(found.columns, row)) for row in found.fetchall()]:
            values = [{column: v for column, v in row.items() if not column.startswith("scale(")} for row in rows]
            assert sorted(values, key=lambda row: row["k"]) == want, rows
    print(f"DuckDB and pyarrow read the values of {len(ALL)} types")
    table = pq.read_table("a.parquet")
    loads_equal("duckdb.parquet", by_duckdb("FORMAT parquet"))
    loads_equal("duckdb-v2.parquet", by_duckdb("PARQUET_VERSION v2, COMPRESSION lz4"))
    loads_equal("duckdb-folders", by_duckdb("FORMAT parquet, PARTITION_BY (k, v1)"))
    loads_equal("arrow.parquet", lambda name: pq.write_table(table, name))
    loads_equal("arrow-v2.parquet", lambda name: pq.write_table(table, name, data_page_version="2.0", compression="brotli", use_dictionary=False))
    loads_equal("spark.parquet", lambda name: pq.write_table(table, name, flavor="spark", use_compliant_nested_type=False))


def with_spark() -> None:
    """Spark reads a table of every type, and writes files from which a load makes the same table."""
    nested = ("map<uuid, frozen<list<time>>>", f"{{{ID}: ['23:59:59.999999999']}}", {str(ID): ["23:59:59.999999999"]})
    columns = [*ALL, nested]
    fill(columns)
    assert "--plain-types" in helenus("unload", "k.a", "marked.parquet")
    helenus("unload", "k.a", "plain.parquet", "--plain-types")
    differs = {"uuid": str(ID), "timeuuid": str(ID), "time": "09:30:00.000001000", "timestamp": AT.astimezone().replace(tzinfo=None)}
    want = [{"k": k} | {f"v{i}": differs.get(c[0], c[2]) if k == 1 else None for i, c in enumerate(columns)} for k in (1, 2)]
    os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
    with SparkSession.builder.master("local[1]").config("spark.ui.enabled", "false").getOrCreate() as spark:
        frame = spark.read.parquet("plain.parquet")
        rows = [row.asDict(recursive=True) for row in frame.orderBy("k").collect()]
        assert rows == want, rows
        print(f"Spark reads the values of {len(columns)} types")
        loads_equal("by-spark", frame.write.parquet)
        # One of these files has pages of only nulls.
        loads_equal("by-spark-v2", frame.write.option("parquet.writer.version", "v2").partitionBy("k").parquet)


def plain_types() -> None:
    fill(PLAIN)
    frame = pd.read_parquet("a.parquet")  # the null turns its integers into floats
    loads_equal("pandas.parquet", lambda name: frame.to_parquet(name, index=True))
    loads_equal("pandas.csv", frame.to_csv)
    loads_equal("pandas.csv.bz2", lambda name: frame.to_csv(name, index=False, sep=";"))
    loads_equal("pandas.jsonl", lambda name: frame.to_json(name, orient="records", lines=True))  # its times are numbers
    loads_equal("pandas.json", lambda name: frame.to_json(name, orient="records", date_format="iso", indent=2))
    loads_equal("arrow.csv", lambda name: pyarrow.csv.write_csv(pq.read_table("a.parquet"), name))
    loads_equal("duckdb.csv.zst", by_duckdb("FORMAT csv"))
    loads_equal("duckdb.json.gz", by_duckdb("FORMAT json"))
    frame.to_json("columns.json", date_format="iso")
    assert "records" in helenus("load", "k.b", "columns.json", code=3)
    pq.write_table(pa.table({"k": [1], "v1": ["x" * (200 << 20)]}), "large.parquet", compression="zstd")
    assert "--max-row-size" in helenus("load", "k.b", "large.parquet", code=1)


def killed(*args: str) -> None:
    """Kills a slowed command once it has recorded some rows, and runs it again."""
    with subprocess.Popen(command(*args, "--rate", "50000", "--connections", "1")) as process:
        while process.poll() is None and not any('"rows":0' not in p.read_text() for p in Path().glob("*.progress")):
            time.sleep(0.4)
        process.kill()
    assert "Continuing" in helenus(*args)


def kills() -> None:
    duckdb.sql("COPY (SELECT i AS k, repeat(md5(i::text), 4) AS v, [i, 1] AS l FROM range(300000) t(i)) TO 'many.parquet'")
    name = "many.parquet"
    for i, ending in enumerate(["csv.gz", "jsonl.zst", "parquet"]):
        killed("load", f"k.m{i}", name, "--create", "--key", "k")
        name = f"again.{ending}"
        killed("unload", f"k.m{i}", name)
        assert duckdb.sql(f"SELECT k, v, l::bigint[] FROM '{name}' ORDER BY k").fetchall() == duckdb.sql("FROM 'many.parquet'").fetchall()
        print("equal after two kills:", name)
    assert pq.read_table(name).num_rows == len(pd.read_csv("again.csv.gz")) == 300000


with tempfile.TemporaryDirectory() as folder:
    os.chdir(folder)
    with subprocess.Popen([HELENUS, "start", "--data-dir", "data", "--port", "0", "--admin-port", "0", "--ready-file", "ready"], stderr=subprocess.DEVNULL) as node:
        try:
            while node.poll() is None and not Path("ready").exists():
                time.sleep(0.1)
            helenus("cqlsh", "-e", "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};"
                    "CREATE TYPE k.u (z int, a frozen<list<text>>)")
            all_types()
            with_spark()
            plain_types()
            kills()
        finally:
            node.terminate()
