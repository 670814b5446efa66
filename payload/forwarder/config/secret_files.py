"""This host's secrets, read again when their files change."""
from typing import Optional
from forwarder.auth.signed.direct_certificates import read_certificates, seed_of
from forwarder.config import settings as files
from forwarder.relay.brokers import read_brokers


class SecretFiles:
    """`keys` are the fleet's secrets, the newest first; `access` header lines for tunnels; `brokers` by the relay's name."""

    def __init__(self, watch):
        self.watch = watch
        self.keys, self.access, self.brokers = [], [], {}
        self._certificates, self._certificate_file = {}, None

    def certificate(self, key):
        """That of one of the fleet's secrets; None where this host has none."""
        return self._certificates.get(seed_of(key)) if key else None

    def encryption_problem(self) -> Optional[str]:
        """Why the direct path cannot be used with each of the fleet's secrets."""
        if all(map(self.certificate, self.keys)):
            return None
        why = self.watch.refusals.get("encryption") or "it lacks the certificate of the fleet's secret"
        return why if self._certificate_file in why else "%s: %s" % (self._certificate_file, why)

    def look(self, settings):
        """True where the fleet has new secrets."""
        before = self.keys
        if not self._look_at("secret", settings.secret_file, self._take_keys) and self.keys:
            self.keys = []
        self._certificate_file = settings.secret_file and settings.secret_file + ".pem"
        if not self._look_at("encryption", self._certificate_file, self._take_certificates):
            self._certificates = {}
        if not self._look_at("access", settings.access_file, self._take_access):
            self.access = []
        if not self._look_at("brokers", settings.brokers_file, self._take_brokers):
            self.brokers = {}
        return self.keys is not before

    def _look_at(self, what, path, take):
        """True where this host is to have such a file."""
        if path is None:
            self.watch.forget(what)
            return False
        self.watch.read(what, path, take)
        return True

    def _take_keys(self, path):
        self.keys = files.secrets(path)

    def _take_certificates(self, path):
        # A damaged file takes none away that is in use.
        kept = {seed_of(key): self.certificate(key) for key in self.keys if self.certificate(key)}
        self._certificates = {**kept, **read_certificates(files.read(path))}

    def _take_brokers(self, path):
        self.brokers = read_brokers(files.read(path))

    def _take_access(self, path):
        self.access = files.access(path)
