"""This host's secrets, read again when their files change."""
from forwarder.config import settings as files
from forwarder.relay.brokers import read_brokers


class SecretFiles:
    """`access` has header lines for tunnels; `brokers` by the relay's name."""

    def __init__(self, watch):
        self.watch = watch
        self.access, self.brokers = [], {}

    def look(self, settings):
        if not self._look_at("access", settings.access_file, self._take_access):
            self.access = []
        if not self._look_at("brokers", settings.brokers_file, self._take_brokers):
            self.brokers = {}

    def _look_at(self, what, path, take):
        """True where this host is to have such a file."""
        if path is None:
            self.watch.forget(what)
            return False
        self.watch.read(what, path, take)
        return True

    def _take_brokers(self, path):
        self.brokers = read_brokers(files.read(path))

    def _take_access(self, path):
        self.access = files.access(path)
