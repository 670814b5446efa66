"""
Relays traffic through a RabbitMQ server (AMQP 0-9-1). Each node receives from its own queue, called
its mailbox. Routing keys have the form RECEIVER.SENDER, so that the server's permissions can stop a
node from sending under another name. pamqp encodes and decodes the frames.
"""

from __future__ import annotations

import functools
from typing import Any

from forwarder.http.dial import Failed
from forwarder.relay import libraries
from forwarder.relay.broker_link import BrokerLink
from forwarder.relay.brokers import Broker
from forwarder.relay.stream import unpack

CHANNEL = 1
# The server may negotiate a smaller frame size. The overhead is a frame's header and end marker.
FRAME_MAX, FRAME_OVERHEAD = 128 << 10, 8
FRAME_MIN = 4096  # The protocol allows no smaller frame_max.
MAX_MESSAGE_BYTES, MAX_CACHED_BYTES = 1 << 20, 64
# The server sends a heartbeat or other traffic at least twice in this interval.
HEARTBEAT_SECONDS = 10
# These capabilities make the server report why a login failed, when our queue is deleted, and
# when an alarm keeps it from taking messages.
CAPABILITIES = {
    "authentication_failure_close": True,
    "consumer_cancel_notify": True,
    "connection.blocked": True,
}
QUEUE_ARGUMENTS = {
    # A virtual host's default may be quorum queues, which cannot be deleted automatically.
    "x-queue-type": "classic",
    # This many bytes may be queued for one node. Flow control keeps each stream far below that.
    "x-max-length-bytes": 32 << 20,
    # An unused queue, as after a restart of the server, is deleted after this many milliseconds.
    "x-expires": 10_000,
}
EXCHANGE = "p2p.nodes"
EVERYBODY = "all"  # This receiver name addresses all nodes.
CLOSES = ("Connection.Close", "Channel.Close")


def decode_frame(pamqp: Any, data: bytes) -> Any:
    return pamqp.frame.unmarshal(data)[2]


# Decoded content headers are cached, because nearly all those of a file transfer are equal.
decode_header = functools.lru_cache(maxsize=256)(decode_frame)


class Reader:
    """Turns bytes into pamqp's frames."""

    def __init__(self, pamqp: Any) -> None:
        self._pamqp = pamqp
        self._buffer = bytearray()

    def take(self, data: bytes) -> list[Any]:
        """Parses more bytes, and returns the complete frames. Raises ValueError."""
        pamqp, buffer, offset, found = self._pamqp, self._buffer, 0, []
        buffer += data
        while len(buffer) - offset >= FRAME_OVERHEAD:
            kind, _, size = pamqp.frame.frame_parts(buffer[offset : offset + FRAME_OVERHEAD])
            end = offset + size + FRAME_OVERHEAD
            if end - offset > FRAME_MAX:
                raise ValueError("it does not support AMQP 0-9-1")
            if len(buffer) < end:
                break
            is_cached = kind == pamqp.constants.FRAME_HEADER and size <= MAX_CACHED_BYTES
            decode = decode_header if is_cached else decode_frame
            try:
                found.append(decode(pamqp, bytes(memoryview(buffer)[offset:end])))
            except pamqp.exceptions.UnmarshalingException as error:
                raise ValueError(f"a frame that cannot be read: {error}") from None
            offset = end
        del buffer[:offset]
        return found


class Message:
    """Assembles an incoming message from its method frame, content header and body frames."""

    def __init__(self, method: Any) -> None:
        self.is_returned = method.name == "Basic.Return"
        self.receiver, _, self.sender = method.routing_key.partition(".")
        self.missing = 0
        self.parts: list[bytes] = []


class RabbitLink(BrokerLink):
    _pamqp: Any
    _message: Message | None
    _body_max: int

    def make_reader(self) -> Reader:
        self._pamqp = libraries.load("pamqp", ["frame"], self.fleet.libraries)
        return Reader(self._pamqp)

    async def log_in(self, broker: Broker) -> None:
        if broker.tls:
            await self.secure(broker)
        self._message = None
        await self._open_channel(broker)
        await self._make_mailbox()
        self._publish(EVERYBODY, self.farewell(), is_mandatory=False)

    def send(self, peer: bytes, data: bytes) -> None:
        if self.is_logged_in:
            self._publish(peer.hex(), data, is_mandatory=True)

    def ping(self) -> None:
        self._send(self._pamqp.heartbeat.Heartbeat(), 0)

    def received(self, frame: Any) -> None:
        name, message = frame.name, self._message
        if name in ("Basic.Deliver", "Basic.Return"):
            self._message = Message(frame)
        elif name in ("ContentHeader", "ContentBody") and message is not None:
            self._add_content(message, frame)
        elif name == "Heartbeat":
            self.ping()
        elif name == "Connection.Blocked":
            # The connection stays, so that open streams go on once the alarm has ended.
            self.problem = f"it has an alarm, and takes no messages: {frame.reason[:200]}"
            self.fleet.events.add("relay", peer=self.relay, reason=self.problem)
        elif name == "Connection.Unblocked":
            self.connected(self.path)
        elif name in CLOSES:
            raise ValueError(reason_of(frame))
        elif name == "Basic.Cancel":
            raise ValueError("the mailbox was deleted, or another process of this name has it now")

    async def _open_channel(self, broker: Broker) -> None:
        commands = self._pamqp.commands
        connection = commands.Connection
        await self._call(self._pamqp.header.ProtocolHeader(), "Connection.Start", 0)
        login = f"\0{broker.user or ''}\0{broker.password or ''}"
        start = connection.StartOk({"capabilities": CAPABILITIES}, "PLAIN", login)
        offer = await self._call(start, "Connection.Tune", 0)
        # 0 means that the server has no limit.
        frame_max = max(FRAME_MIN, min(offer.frame_max or FRAME_MAX, FRAME_MAX))
        self._body_max = frame_max - FRAME_OVERHEAD
        self._send(connection.TuneOk(CHANNEL, frame_max, HEARTBEAT_SECONDS), 0)
        await self._call(connection.Open(broker.path or "/"), "Connection.OpenOk", 0)
        await self._call(commands.Channel.Open(), "Channel.OpenOk")

    async def _make_mailbox(self) -> None:
        commands, own_name = self._pamqp.commands, self.fleet.name.hex()
        queue = f"p2p.{own_name}"
        # The exchange is not durable, because the declaration must match that of older forwarders.
        exchange = commands.Exchange.Declare(exchange=EXCHANGE, exchange_type="topic")
        await self._call(exchange, "Exchange.DeclareOk")
        # Delete the old queue, or a stale connection would consume half of the messages.
        await self._call(commands.Queue.Delete(queue=queue), "Queue.DeleteOk")
        # RabbitMQ 4.3 refuses a queue that is neither durable nor exclusive, and the next
        # connection could not delete an exclusive one.
        declare = commands.Queue.Declare(
            queue=queue, durable=True, auto_delete=True, arguments=QUEUE_ARGUMENTS
        )
        await self._call(declare, "Queue.DeclareOk")
        for receiver in (own_name, EVERYBODY):
            bind = commands.Queue.Bind(queue=queue, exchange=EXCHANGE, routing_key=f"{receiver}.*")
            await self._call(bind, "Queue.BindOk")
        await self._call(commands.Basic.Consume(queue=queue, no_ack=True), "Basic.ConsumeOk")

    def _add_content(self, message: Message, frame: Any) -> None:
        if frame.name == "ContentHeader":
            if frame.body_size > MAX_MESSAGE_BYTES:
                raise ValueError(f"a message of {frame.body_size} bytes")
            message.missing = frame.body_size
        else:
            message.parts.append(frame.value)
            message.missing -= len(frame.value)
        if message.missing > 0:
            return
        self._message, data = None, b"".join(message.parts)
        if message.is_returned:
            _, number, count, _, _ = unpack(data)
            self.refused(bytes.fromhex(message.receiver), number, count)
        else:
            self.deliver(bytes.fromhex(message.sender), data)

    def _publish(self, receiver: str, data: bytes, is_mandatory: bool) -> None:
        pamqp, key = self._pamqp, f"{receiver}.{self.fleet.name.hex()}"
        frames = [publish_head(pamqp, key, is_mandatory, len(data))]
        for offset in range(0, len(data), self._body_max):
            body = pamqp.body.ContentBody(data[offset : offset + self._body_max])
            frames.append(pamqp.frame.marshal(body, CHANNEL))
        self.wire.send(b"".join(frames))

    def _send(self, frame: Any, channel: int) -> None:
        self.wire.send(self._pamqp.frame.marshal(frame, channel))

    async def _call(self, frame: Any, answer: str, channel: int = CHANNEL) -> Any:
        """Sends a frame, and waits for the reply of the given name. Raises Failed."""
        self._send(frame, channel)
        while True:
            found = await self.answer()
            if found.name in CLOSES:
                raise Failed(reason_of(found))
            if found.name == answer:
                return found


@functools.lru_cache(maxsize=256)
def publish_head(pamqp: Any, key: str, is_mandatory: bool, size: int) -> bytes:
    """Encodes the method and header frames of a message. They repeat often, hence the cache."""
    method = pamqp.commands.Basic.Publish(
        exchange=EXCHANGE, routing_key=key, mandatory=is_mandatory
    )
    header = pamqp.header.ContentHeader(body_size=size)
    return b"".join(pamqp.frame.marshal(frame, CHANNEL) for frame in (method, header))


def reason_of(close: Any) -> str:
    return f"it says {close.reply_text[:200]}"
