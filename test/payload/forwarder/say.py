"""Logs in to a broker of the stack as a node, and tries one operation: prints `allowed`, or the server's message.

    say.py KIND PORT CERTIFICATE NODE PASSWORD read MAILBOX
    say.py KIND PORT CERTIFICATE NODE PASSWORD write MAILBOX SENDER

The broker's library has to be on PYTHONPATH.
"""
import json
import os
import socket
import ssl
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "payload"))

from forwarder.http.dial import Failed
from forwarder.relay import libraries, nats_link, rabbitmq_link, redis_codec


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
            raise Failed(rest[0])
        if word == b"PONG":
            return


def redis(connection, node, password, action, mailbox, sender="*"):
    connection.secure()
    place = ("p2p:%s:%s" % (hexed(mailbox), hexed(sender))).encode()
    words = (b"PSUBSCRIBE", place) if action == "read" else (b"PUBLISH", place, b"")
    for command in ((b"HELLO", b"3", b"AUTH", node.encode(), password.encode()), words):
        connection.send(connection.reader.command(*command))
        answer = connection.next()
        if isinstance(answer, Failed):
            raise answer


def rabbitmq(connection, node, password, action, mailbox, sender="*"):
    connection.secure()
    pamqp = sys.modules["pamqp"]
    commands, exchange = pamqp.commands, rabbitmq_link.EXCHANGE

    def ask(frame, *wanted, channel=1):
        connection.send(pamqp.frame.marshal(frame, channel))
        while wanted:
            answer = connection.next()
            if answer.name in rabbitmq_link.CLOSES:
                raise Failed(answer.reply_text)
            if answer.name in wanted:
                return

    ask(pamqp.header.ProtocolHeader(), "Connection.Start")
    # Without these capabilities, the server closes the connection without an error message.
    login = commands.Connection.StartOk({"capabilities": rabbitmq_link.CAPABILITIES}, "PLAIN", "\0%s\0%s" % (node, password))
    ask(login, "Connection.Tune", channel=0)
    ask(commands.Connection.TuneOk(1, rabbitmq_link.FRAME_MAX, 0), channel=0)
    ask(commands.Connection.Open("/"), "Connection.OpenOk", channel=0)
    ask(commands.Channel.Open(), "Channel.OpenOk")
    if action == "read" and mailbox != "*":
        ask(commands.Basic.Get(queue="p2p." + hexed(mailbox), no_ack=True), "Basic.GetOk", "Basic.GetEmpty")
        return
    if action == "write":
        connection.send(rabbitmq_link.publish_head(pamqp, "%s.%s" % (hexed(mailbox), hexed(sender)), False, 0))
    # After a message, this is only answered where the message was allowed.
    wanted = hexed(node if action == "write" else mailbox) + ".*"
    ask(commands.Queue.Bind(queue="p2p." + hexed(node), exchange=exchange, routing_key=wanted), "Queue.BindOk")


KINDS = {
    "nats": (nats, lambda: nats_link.Reader(libraries.load("nats", nats_link.MODULES, []))),
    "redis": (redis, lambda: redis_codec.Codec(libraries.load("redis", redis_codec.MODULES, []))),
    "rabbitmq": (rabbitmq, lambda: rabbitmq_link.Reader(libraries.load("pamqp", ["frame"], []))),
}


def main(kind, port, certificate, *words):
    act, reader = KINDS[kind]
    try:
        act(Connection(int(port), certificate, reader()), *words)
        print("allowed")
    except (Failed, OSError) as refusal:
        print(refusal)


main(*sys.argv[1:])
