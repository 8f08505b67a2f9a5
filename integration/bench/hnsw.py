"""Measures faiss's HNSW by cosine on one thread, for make bench-index.

usage: hnsw.py FILE DIMENSIONS QUERIES

FILE has little-endian float32: the vectors, then the queries. For each beam it prints recall@10 and microseconds per query.
"""

import sys
import time

import faiss
import numpy as np


def main(name: str, dimensions: str, count: str) -> None:
    every = np.fromfile(name, "<f4").reshape(-1, int(dimensions))
    faiss.normalize_L2(every)
    base, queries = every[: -int(count)], every[-int(count) :]
    truth = np.argsort(-(queries @ base.T), axis=1)[:, :10]
    faiss.omp_set_num_threads(1)
    index = faiss.IndexHNSWFlat(int(dimensions), 16, faiss.METRIC_INNER_PRODUCT)
    index.hnsw.efConstruction = 100
    index.add(base)
    for beam in (16, 24, 32, 48, 64, 96, 128, 192, 256, 512, 1024, 2048, 4096):
        index.hnsw.efSearch = beam
        index.search(queries, 10)
        began = time.process_time()
        _, found = index.search(queries, 10)
        took = time.process_time() - began
        recall = np.mean([len(set(a) & set(b)) for a, b in zip(found, truth, strict=True)]) / 10
        print(recall, took / len(queries) * 1e6)
        if recall == 1:
            break


if __name__ == "__main__":
    main(*sys.argv[1:])
