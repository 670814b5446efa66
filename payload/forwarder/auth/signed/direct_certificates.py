"""Loads the TLS certificates for direct connections, one for each of the fleet's shared secrets."""

from __future__ import annotations

import base64
import contextlib
import hashlib
import hmac
import os
import re
import ssl
import tempfile
from typing import Iterator, NamedTuple

from forwarder.auth.credentials import NO_CHECK_TIME
from forwarder.config.values import Mistake
from forwarder.http.tls_stream import describe

END = b"-----END PRIVATE KEY-----\n"
PEM_PAIR = re.compile(
    rb"-----BEGIN CERTIFICATE-----\n[A-Za-z0-9+/=\n]{1,2000}-----END CERTIFICATE-----\n"
    rb"-----BEGIN PRIVATE KEY-----\n(?P<key>[A-Za-z0-9+/]{64})\n" + END
)
SEED_BYTES = 32


class Contexts(NamedTuple):
    server: ssl.SSLContext
    client: ssl.SSLContext  # The client trusts only the server's certificate.


def seed_of(secret: bytes) -> bytes:
    """
    Returns the Ed25519 seed that components/features/paths/certificates.ts derives from a secret.
    """
    return hmac.new(secret, b'["p2p relay certificate","direct"]', hashlib.sha256).digest()


def read_certificates(data: bytes) -> dict[bytes, Contexts]:
    """
    Parses a PEM file into TLS contexts. They are keyed by seed, not by position, because the
    secrets may have changed since the file was written. Raises Mistake or OSError.
    """
    try:
        return {
            base64.b64decode(pair["key"])[-SEED_BYTES:]: _contexts(pair[0])
            for pair in PEM_PAIR.finditer(data)
        }
    except ssl.SSLError as error:
        raise Mistake(f"it is damaged: {describe(error)}") from error


def _contexts(text: bytes) -> Contexts:
    server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    # OpenSSL loads keys only from paths. Use a pipe, which also works when the disk is full.
    try:
        with _piped(text) as certificate, _piped(text) as key:
            server.load_cert_chain(certificate, key)
    except (FileNotFoundError, PermissionError):
        # Fall back to a temporary file, because some sandboxes have no /dev/fd.
        with tempfile.NamedTemporaryFile(buffering=0) as file:
            file.write(text)
            server.load_cert_chain(file.name)
    client = ssl.create_default_context(cadata=text.decode("ascii"))
    client.verify_flags |= NO_CHECK_TIME
    return Contexts(server, client)


@contextlib.contextmanager
def _piped(text: bytes) -> Iterator[str]:
    """Yields a path from which the text can be read once. The text must fit a pipe's buffer."""
    reading, writing = os.pipe()
    try:
        with open(writing, "wb") as stream:
            stream.write(text)
        yield f"/dev/fd/{reading}"
    finally:
        os.close(reading)
