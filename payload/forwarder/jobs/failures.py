"""Removes this node's secret variables from the error that its daemon reports for a job."""

from __future__ import annotations

import contextlib
import glob
import json
import os

from forwarder import known_secrets
from forwarder.jobs.claims import MALFORMED

# The daemon's user owns these files, and also runs the forwarder.
SECRET_ENV = "/etc/ringrift/secret-env-"


def secret_values(release_file: str | None) -> list[str]:
    values: list[str] = []
    for path in glob.glob(SECRET_ENV + "*"):
        with contextlib.suppress(OSError, *MALFORMED), open(path, "rb") as stream:
            values += json.load(stream).values()
    with contextlib.suppress(OSError, *MALFORMED), open(release_file or os.devnull, "rb") as stream:
        values += known_secrets.in_variables(json.load(stream)["launch"]["environment"])
    return values


def without_secrets(body: bytes, release_file: str | None) -> bytes:
    """Returns the body of POST /work/fail. It is unchanged unless its error has a secret."""
    with contextlib.suppress(*MALFORMED):
        report = json.loads(body)
        secrets = secret_values(release_file)
        error = known_secrets.masked(known_secrets.blank(report["error"], secrets))
        if isinstance(report["error"], str) and error != report["error"]:
            return json.dumps({**report, "error": error}).encode()
    return body
