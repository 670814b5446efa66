"""Logs in to a broker of the stack as a node, and tries one operation: prints `allowed`, or the server's message.

    say.py KIND PORT CERTIFICATE NODE PASSWORD read MAILBOX
    say.py KIND PORT CERTIFICATE NODE PASSWORD write MAILBOX SENDER
"""
import json
import os
import socket
import ssl
import struct
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "payload", "forwarder"))

import nats_link
import rabbitmq_link as amqp
import redis_link
from dial import Failed


def hexed(name):
    """`*` stands for all nodes."""
    return name if name == "*" else name.encode().hex()


class Connection:
    def __init__(self, port, certificate, reader):
        self.sock, self.reader, self.messages = socket.create_connection(("127.0.0.1", port), 10), reader, []
        self.certificate = certificate

    def secure(self):
        self.sock = ssl.create_default_context(cafile=self.certificate).wrap_socket(self.sock, server_hostname="p2p-relay")

    def send(self, data):
        self.sock.sendall(data)

    def next(self):
        while not self.messages:
            data = self.sock.recv(65536)
            if not data:
                raise Failed("refused: it closed the connection")
            self.messages += self.reader.take(data)
        return self.messages.pop(0)


def nats(connection, node, password, action, mailbox, sender="*"):
    connection.next()
    connection.secure()
    place = "p2p.%s.%s" % (hexed(mailbox), hexed(sender))
    lines = ["CONNECT " + json.dumps({"verbose": False, "user": node, "pass": password}), "SUB %s 1" % place if action == "read" else "PUB %s 0\r\n" % place, "PING", ""]
    connection.send("\r\n".join(lines).encode())
    while True:
        word, *rest = connection.next()
        if word == b"-ERR":
            raise Failed(rest[0].decode())
        if word == b"PONG":
            return


def redis(connection, node, password, action, mailbox, sender="*"):
    connection.secure()
    place = ("p2p:%s:%s" % (hexed(mailbox), hexed(sender))).encode()
    words = (b"PSUBSCRIBE", place) if action == "read" else (b"PUBLISH", place, b"")
    for command in ((b"HELLO", b"3", b"AUTH", node.encode(), password.encode()), words):
        connection.send(redis_link.command(*command))
        answer = connection.next()
        if isinstance(answer, Failed):
            raise answer


def rabbitmq(connection, node, password, action, mailbox, sender="*"):
    connection.secure()

    def ask(data, *wanted):
        connection.send(data)
        while True:
            kind, payload = connection.next()
            which = struct.unpack_from("!HH", payload) if kind == amqp.METHOD else None
            if which in (amqp.CLOSE, amqp.CHANNEL_CLOSE):
                raise Failed(payload[7: 7 + payload[6]].decode())
            if which in wanted:
                return

    ask(b"AMQP\x00\x00\x09\x01", amqp.START)
    login = amqp.long(("\0%s\0%s" % (node, password)).encode())
    # Without this capability, the server closes the connection without an error message.
    abilities = amqp.short(b"capabilities") + b"F" + amqp.long(amqp.short(b"authentication_failure_close") + b"t\1")
    ask(amqp.method(amqp.START_OK, amqp.long(abilities) + amqp.short(b"PLAIN") + login + amqp.short(b"en_US"), 0), amqp.TUNE)
    connection.send(amqp.method(amqp.TUNE_OK, struct.pack("!HIH", 1, amqp.LARGEST, 0), 0))
    ask(amqp.method(amqp.OPEN, amqp.short(b"/") + b"\0\0", 0), amqp.OPEN_OK)
    ask(amqp.method(amqp.CHANNEL_OPEN, b"\0"), amqp.CHANNEL_OPEN_OK)
    if action == "read" and mailbox != "*":
        get, some, none = (60, 70), (60, 71), (60, 72)
        ask(amqp.method(get, b"\0\0" + amqp.short(amqp.queue(mailbox.encode())) + b"\1"), some, none)
        return
    if action == "write":
        key = ("%s.%s" % (hexed(mailbox), hexed(sender))).encode()
        connection.send(amqp.method(amqp.PUBLISH, b"\0\0" + amqp.short(amqp.EXCHANGE) + amqp.short(key) + b"\0"))
        connection.send(amqp.frame(amqp.HEADER, struct.pack("!HHQH", 60, 0, 0, 0)))
    # After a message, this is only answered where the message was allowed.
    wanted = amqp.short((hexed(node if action == "write" else mailbox) + ".*").encode())
    place = amqp.short(amqp.queue(node.encode())) + amqp.short(amqp.EXCHANGE)
    ask(amqp.method(amqp.QUEUE_BIND, b"\0\0" + place + wanted + b"\0" + amqp.long(b"")), amqp.QUEUE_BIND_OK)


KINDS = {"nats": (nats, nats_link.Reader), "redis": (redis, redis_link.Reader), "rabbitmq": (rabbitmq, amqp.Reader)}


def main(kind, port, certificate, *words):
    act, reader = KINDS[kind]
    try:
        act(Connection(int(port), certificate, reader()), *words)
        print("allowed")
    except (Failed, OSError) as refusal:
        print(refusal)


main(*sys.argv[1:])
