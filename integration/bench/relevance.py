"""Judges ranked searches on the Cranfield collection, and fails if one misses its goal.

usage: relevance.py HOST CRANFIELD CACHE

HOST is a running node with cql_dialect 6.0. CRANFIELD is a folder with cran.all.1400, cran.qry and cranqrel. CACHE is the folder that
index.sh fills. Besides the packages of index.sh, the script needs bm25s and cassandra-driver, and helenus on the PATH.
"""

import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import bm25s
import numpy as np
from cassandra.cluster import Cluster
from cassandra.concurrent import execute_concurrent_with_args
from embed import embed
from numpy.typing import NDArray

HOST, CRANFIELD, CACHE = sys.argv[1], Path(sys.argv[2]), Path(sys.argv[3])
HERE = Path(__file__).resolve().parent
Vectors = NDArray[np.float32]
session = Cluster([HOST]).connect()


def records(name: str) -> list[str]:
    return [" ".join(r.split("\n.W", 1)[1].split()) for r in re.split(r"(?m)^\.I ", (CRANFIELD / name).read_text())[1:]]


def embedded(name: str, texts: list[str]) -> Vectors:
    file = CACHE / f"{name}.f32"
    if not file.exists():
        embed(texts).tofile(file)
    return np.fromfile(file, np.float32).reshape(-1, 384)


def java(source: Path, *args: str, text: str = "") -> list[str]:
    return subprocess.check_output(["java", "-cp", f"{CACHE}/lucene/*", str(source), *args], input=text, text=True).splitlines()


def lucene_words(texts: list[str]) -> list[list[str]]:
    lines = java(HERE / "../../cql/schema/testdata/Words.java", text="=en.EnglishAnalyzer\n" + "".join(t.encode().hex() + "\n" for t in texts))
    return [bytes.fromhex(line).decode().split("|")[:-1] for line in lines]


def lucene_best(texts: list[str], questions: list[str]) -> list[list[int]]:
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "texts").write_text("\n".join(texts))
        Path(folder, "questions").write_text("\n".join(questions))
        lines = java(HERE / "Texts.java", f"{folder}/index", "0", f"{folder}/texts", f"{folder}/questions")
    return [list(map(int, line.split())) for line in lines[1:]]


def ask(statement: str, values: list[Any]) -> list[list[Any]]:
    return [list(rows) for _, rows in execute_concurrent_with_args(session, session.prepare(statement), values, concurrency=8)]


def load(table: str, texts: list[str], vectors: Vectors) -> None:
    session.execute(f"CREATE TABLE {table} (k int PRIMARY KEY, body text, v vector<float, 384>)")
    session.execute(f"CREATE INDEX ON {table} (body) USING 'sai' WITH OPTIONS = {{'index_analyzer': 'english'}}")
    ask(f"INSERT INTO {table} (k, body, v) VALUES (?, ?, ?)", list(zip(range(len(texts)), texts, vectors.tolist(), strict=True)))
    for verb in ("flush", "compact"):
        subprocess.check_call(["helenus", "nodetool", "-h", HOST, verb, "relevance", table])


def index_vectors(table: str, options: str = "") -> None:
    """Replaces the vector index, and waits for its graph."""
    session.execute("DROP INDEX IF EXISTS vectors")
    session.execute(f"CREATE INDEX vectors ON {table} (v) USING 'sai' WITH OPTIONS = {{{options}}}")
    idle = 0
    while idle < 6:
        time.sleep(0.5)
        building = any(r.is_building for r in session.execute("SELECT is_building FROM system_views.sai_column_indexes"))
        idle = 0 if building or session.execute("SELECT kind FROM system_views.sstable_tasks").one() else idle + 1


def best(table: str, order: str, *values: Any) -> list[list[int]]:
    return [[r.k for r in rows] for rows in ask(f"SELECT k FROM {table} ORDER BY {order} LIMIT 10", list(zip(*values, strict=True)))]


def ndcg(answers: list[list[int]], numbers: list[int]) -> float:
    """Returns nDCG@10. The grades 1 to 4 have the gains 4 to 1."""
    gains: list[dict[int, int]] = [{} for _ in answers]
    for question, abstract, grade in np.loadtxt(CRANFIELD / "cranqrel", int):
        gains[question - 1][abstract] = 5 - grade if grade > 0 else 0

    def dcg(found: list[int]) -> float:
        return float(sum(gain / np.log2(2 + i) for i, gain in enumerate(found[:10])))

    return float(np.mean([dcg([g.get(numbers[k], 0) for k in ks]) / dcg(sorted(g.values())[::-1]) for g, ks in zip(gains, answers, strict=True)]))


def score_error(texts: list[str], questions: list[str]) -> float:
    """Returns the largest difference from bm25s, in the score of a row and in the score at its rank."""
    words, judge, worst = lucene_words(texts + questions), bm25s.BM25(method="lucene", k1=1.2, b=0.75, dtype="float64"), 0.0
    judge.index(words[: len(texts)], show_progress=False)
    answers = ask("SELECT k, bm25(body, ?) AS score FROM abstracts ORDER BY BM25(body, ?) LIMIT 100", [(q, q) for q in questions])
    for asked, rows in zip(words[len(texts) :], answers, strict=True):
        scores = judge.get_scores(sorted(set(asked)))
        for row, at_rank in zip(rows, np.sort(scores[scores > 0])[::-1][:100], strict=True):
            worst = max(worst, abs(row.score - scores[row.k]), abs(row.score - at_rank))
    return worst


def recall(table: str, stored: Vectors, asked: Vectors, options: str = "") -> float:
    index_vectors(table, options)
    pairs = zip(asked @ stored.T, best(table, "ANN(v, ?)", asked), strict=True)
    share = float(np.mean([np.sum(scores[ks] >= np.sort(scores)[-10] - 1e-6) / 10 for scores, ks in pairs]))
    print(f"recall among {len(stored)} {table} {options}: {share:.3f}", flush=True)
    return share


def main() -> bool:
    session.execute("CREATE KEYSPACE relevance WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
    session.set_keyspace("relevance")
    abstracts, questions = {n: text for n, text in enumerate(records("cran.all.1400"), 1) if text}, records("cran.qry")
    numbers, texts, asked = list(abstracts), list(abstracts.values()), embedded("questions", questions)
    load("abstracts", texts, embedded("abstracts", texts))
    index_vectors("abstracts")
    quality = {
        "Lucene": ndcg(lucene_best(texts, questions), numbers),
        "words": ndcg(best("abstracts", "BM25(body, ?)", questions), numbers),
        "vectors": ndcg(best("abstracts", "ANN(v, ?)", asked), numbers),
        "both": ndcg(best("abstracts", "RRF(ANN(v, ?), BM25(body, ?))", asked, questions), numbers),
    }
    error = score_error(texts, questions)
    print("nDCG@10:", ", ".join(f"{name} {x:.4f}" for name, x in quality.items()), f"\nlargest difference from bm25s: {error:.1e}", flush=True)
    # The abstracts are too few for a graph. Go's comments are on another subject than the questions.
    sentences = embedded("sentences", sorted({s for text in texts for s in text.split(" . ") if s}))
    comments = np.fromfile(CACHE / "embeddings.f32", np.float32).reshape(-1, 384)
    recalls = []
    for table, stored in (("sentences", sentences), ("comments", comments)):
        load(table, [""] * len(stored), stored)
        recalls.append(recall(table, stored, asked))
    for aim in ("LATENCY", "RECALL"):
        recall("comments", comments, asked, f"'optimize_for': '{aim}'")
    return abs(quality["words"] - quality["Lucene"]) <= 0.01 and error <= 1e-5 and min(recalls) >= 0.95


sys.exit(not main())
