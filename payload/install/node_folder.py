"""Reads and verifies a node's installation bundle, written by `fleet outputs --format node`."""

from __future__ import annotations

import base64
import hashlib
import json
import os
import zlib
from typing import Any, Iterable

REWRITE_HINT = "write the folder again with fleet outputs, and copy all of it"
# The installer does not need these files, and some ways of copying leave them out.
OPTIONAL = (".gitignore", "README.txt")


class InstallError(Exception):
    """Ends the installer with a message for the user."""


def refuse(problems: Iterable[str]) -> None:
    """Raises InstallError with all the problems that a check has found, if there are any."""
    if found := list(problems):
        raise InstallError("\n".join([*found, "Nothing was changed."]))


class NodeFolder:
    def __init__(
        self, path: str, allows_downgrade: bool = False, claims_host: bool = False
    ) -> None:
        self.path = path
        self.allows_downgrade = allows_downgrade
        self.claims_host = claims_host
        try:
            self.manifest: dict[str, Any] = json.loads(self.read("node.json"))
        except ValueError as error:
            raise InstallError(f"node.json is damaged; {REWRITE_HINT}") from error
        self.node: str = self.manifest["node"]
        self.prepare: dict[str, Any] = self.manifest["prepare"]
        self.activate: dict[str, Any] = self.manifest["activate"]
        self.is_mac = self.prepare["manager"] == "launchd"

    def inventory_copy(self) -> str | None:
        """Returns the path of the daemon's inventory, if the stack manages that file."""
        path = self.prepare["aiServicePath"] + "/config/distributed_hosts.yaml"
        return path if any(file["path"] == path for file in self.prepare["files"]) else None

    def read(self, name: str) -> bytes:
        try:
            with open(os.path.join(self.path, name), "rb") as stream:
                return stream.read()
        except OSError as error:
            raise InstallError(f"{name}: {error.strerror}; {REWRITE_HINT}") from error

    def verify(self) -> None:
        """Verifies the checksums, and resets the secrets' permissions, which copying may lose."""
        for name, checksum in self.manifest["checksums"].items():
            if name not in OPTIONAL and hashlib.sha256(self.read(name)).hexdigest() != checksum:
                raise InstallError(f"{name} was edited or is damaged; {REWRITE_HINT}")
        for name in ["node.json", *self.manifest["checksums"]]:
            if name == "node.json" or name.startswith("secrets/"):
                make_private(os.path.join(self.path, name))

    def agent(self) -> str:
        return self.read("installer/agent.packed").decode()

    def agent_sources(self) -> dict[str, str]:
        text = zlib.decompress(base64.b64decode(self.agent())).decode()
        return dict(json.loads(text.partition("\0")[2]))

    def unpack_agent(self, target: str) -> None:
        """Writes the modules of the agent, the program that configures a host, into `target`."""
        for name, source in self.agent_sources().items():
            path = os.path.join(target, name)
            os.makedirs(os.path.dirname(path), exist_ok=True)
            with open(path, "w", encoding="utf-8") as stream:
                stream.write(source)

    def staged(self) -> dict[str, str]:
        """Returns the large files for the agent's cache by digest, compressed and in base64."""
        return {
            file["digest"]: base64.b64encode(
                zlib.compress(self.read("files" + file["path"]))
            ).decode()
            for file in self.prepare["files"]
            if file.get("staged")
        }

    def logins(self) -> Any:
        """Returns the credentials for private repositories, package indexes and mirrors."""
        return json.loads(self.read("secrets/logins.json"))

    def secrets(self) -> dict[str, Any]:
        """Returns the input of the agent's secrets phase."""
        files = [
            dict(file, content=self.read("secrets" + file["path"]).decode())
            for file in self.manifest["secrets"]
        ]
        return {"node": self.node, "files": files}


def make_private(path: str) -> None:
    try:
        os.chmod(path, 0o600)
    except OSError:
        # The medium may be read-only. The installed copies get their mode in any case.
        return
