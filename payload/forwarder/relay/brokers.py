"""Where brokers are, and how this node logs in: one secret file, JSON with a URL for each relay that is a broker."""
import json
from collections import namedtuple
from urllib.parse import unquote, urlsplit
from forwarder.config.values import Mistake

# Scheme → kind, whether it is encrypted, and its port.
SCHEMES = {
    "nats": ("nats", False, 4222),
    "tls": ("nats", True, 4222),
    "redis": ("redis", False, 6379),
    "rediss": ("redis", True, 6379),
    "amqp": ("rabbitmq", False, 5672),
    "amqps": ("rabbitmq", True, 5671),
}
KINDS = ("nats", "redis", "rabbitmq")

# `path` is RabbitMQ's virtual host; `name` is the one that its certificate has; `certificate` the only one that is trusted, or None.
Broker = namedtuple("Broker", "kind host port tls user password path name certificate")


def read_brokers(data):
    """Broker by the relay's name. No message has anything of a URL, which is a secret. @raises Mistake"""
    try:
        entries = json.loads(data.decode("utf-8"))
        return {relay: _broker(relay, **entry) for relay, entry in entries.items()}
    except (ValueError, TypeError, AttributeError, RecursionError) as error:
        raise error if isinstance(error, Mistake) else Mistake("the brokers' file cannot be read")


def _broker(relay, url, name=None, certificate=None):
    parts = urlsplit(url)
    kind, tls, port = SCHEMES.get(parts.scheme, (None, False, 0))
    if kind is None or not parts.hostname:
        raise Mistake("the broker %s: expected a URL that begins with one of %s" % (relay, ", ".join(sorted(SCHEMES))))
    user, password = (None if text is None else unquote(text) for text in (parts.username, parts.password))
    return Broker(kind, parts.hostname, parts.port or port, tls, user, password, unquote(parts.path[1:]), name or parts.hostname, certificate)
