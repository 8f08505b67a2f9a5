"""Writes embeddings of sentences as little-endian float32, for make bench-index.

usage: embed.py GOROOT COUNT FILE

The sentences are comments of Go's standard library. The model is sentence-transformers/all-MiniLM-L6-v2, with 384 dimensions.
"""

import random
import re
import sys
from pathlib import Path

import numpy as np
import onnxruntime
from huggingface_hub import hf_hub_download
from numpy.typing import NDArray
from tokenizers import Tokenizer

MODEL = "Xenova/all-MiniLM-L6-v2"
BATCH = 64
PADDING = 0
MAX_TOKENS = 256


def sentences(root: Path, count: int) -> list[str]:
    """Returns distinct lines of prose, the same ones for the same tree."""
    prose = re.compile(r"^\s*// ([A-Za-z][a-z]+(?: [A-Za-z,.']+){5,11})$", re.MULTILINE)
    found: set[str] = set()
    for name in root.glob("src/**/*.go"):
        if name.is_file():
            found.update(prose.findall(name.read_text(errors="replace")))
    return random.Random(1).sample(sorted(found), count)


def embed(texts: list[str]) -> NDArray[np.float32]:
    """Returns a vector of length 1 for each text."""
    tokenizer = Tokenizer.from_file(hf_hub_download(MODEL, "tokenizer.json"))
    tokenizer.enable_truncation(MAX_TOKENS)
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    model = onnxruntime.InferenceSession(hf_hub_download(MODEL, "onnx/model.onnx"), options)
    vectors = np.empty((len(texts), 384), "<f4")
    order = np.argsort([len(t) for t in texts])  # texts of one length need little padding
    for at in range(0, len(texts), BATCH):
        some = order[at : at + BATCH]
        encoded = [[i for i in tokenizer.encode(texts[n]).ids if i != PADDING] for n in some]
        longest = max(map(len, encoded))
        ids = np.array([e + [PADDING] * (longest - len(e)) for e in encoded])
        mask = (ids != PADDING).astype(np.int64)
        hidden = model.run(None, {"input_ids": ids, "attention_mask": mask, "token_type_ids": np.zeros_like(ids)})[0]
        mean = (hidden * mask[..., None]).sum(axis=1)
        vectors[some] = mean / np.linalg.norm(mean, axis=1, keepdims=True)
    return vectors


def main(root: str, count: str, out: str) -> None:
    embed(sentences(Path(root), int(count))).tofile(out)


if __name__ == "__main__":
    main(*sys.argv[1:])
