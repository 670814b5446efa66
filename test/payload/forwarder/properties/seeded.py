"""Random inputs that a seed repeats. Importing it makes the forwarder's modules importable."""

import os
import pathlib
import random
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[4] / "payload"))

SEED = int(os.environ.get("SEED", "1"))
CASES = int(os.environ.get("CASES", "1000"))


def for_all(test, check, share=1.0):
    """Calls `check` with one generator for each case, and names the first case that fails."""
    for case in range(int(CASES * share)):
        try:
            check(random.Random(f"{SEED}/{case}"))
        except Exception as error:
            raise test.failureException(f"SEED={SEED}, case {case}: {error!r}") from error


def some_bytes(rng, size):
    return rng.getrandbits(8 * size).to_bytes(size, "big") if size else b""


def pieces(rng, data):
    """As a network might cut it."""
    largest, at = rng.choice([2 + len(data) // 300, 50, 5000, 200_000]), 0
    while at < len(data):
        size = rng.randint(1, max(largest, len(data) // 300))
        yield data[at : at + size]
        at += size


def mutated(rng, data, words):
    data = bytearray(data)
    for _ in range(rng.randint(1, 3)):
        at = rng.randrange(len(data) + 1)
        new = rng.choice([b"", some_bytes(rng, 1), rng.choice(words), data[at // 2 : at][:40]])
        data[at : at + rng.choice([0, 0, 1, 1, 5])] = new
    return bytes(data)
