"""Stand-in for training. Usage: train_model.py DATA MODEL SECONDS.

The model is one line of JSON that says who made it from which data, then random weights.
SIGUSR1 ends the wait, so that a test can choose when the job finishes.
"""

import hashlib
import json
import os
import signal
import socket
import sys
import threading
import time
import zipfile
from pathlib import Path

WEIGHT_BYTES = 256 * 1024
EPOCHS = 2


def main(data: Path, model: Path, seconds: float) -> None:
    """Writes the model under another name first, so that nobody fetches half of it."""
    done = threading.Event()
    signal.signal(signal.SIGUSR1, lambda *_: done.set())
    done.wait(seconds)
    header = {
        "host": socket.gethostname(),
        "python": sys.executable,
        "data_sha256": hashlib.sha256(data.read_bytes()).hexdigest(),
    }
    model.parent.mkdir(parents=True, exist_ok=True)
    now = time.time()
    # Only an export of the loop has samples, and so epochs that improve the model.
    for age in range(EPOCHS if zipfile.is_zipfile(data) else 0):
        stamp = time.strftime("%Y%m%d_%H%M%S", time.localtime(now - age))
        model.with_name(f"{model.stem}_{stamp}.pth").write_bytes(os.urandom(WEIGHT_BYTES))
    partial = model.with_suffix(".partial")
    partial.write_bytes(json.dumps(header).encode() + b"\n" + os.urandom(WEIGHT_BYTES))
    partial.replace(model)


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]), float(sys.argv[3]))
