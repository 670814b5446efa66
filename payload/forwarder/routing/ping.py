"""Requests of the forwarder's own: is the path open, is it the right node, does its daemon live."""
import asyncio, json, random, time
from forwarder import installed_folder
from forwarder.auth.answers import AGENT, foreign_answer, has_answer_line
from forwarder.http.dial import Failed
from forwarder.http.exchange import final_response
from forwarder.http.http1 import write_head
from forwarder.http.wire import Gone
from forwarder.transfers import standby_report

PING, NODES = b"/.p2p/ping", b"/.p2p/nodes"
LARGEST = 4 << 20
# After so many misses in a row a path is looked at less often.
HOPELESS = 10
SLOW = 3


def own_get(route, target: bytes, lines=()) -> bytes:
    """Returns the head of a GET that the forwarder itself sends. An upgrade has header `lines` of its own."""
    return write_head(b"GET %s HTTP/1.1" % target, [route.host_line, AGENT, b"Accept-Encoding: identity", *lines])


async def ask(peer, key, target=PING, role=None):
    """Sends a GET: (body, milliseconds). @param role that the peer's certificate must have @raises Failed"""
    fleet, route, fresh = peer.fleet, peer.routes[key], False
    while True:
        upstream, used = await route.pool.take(fresh)
        # The handshake has had its own time limit.
        began = time.monotonic()
        if role is not None and upstream.member.role != role:
            route.pool.give(upstream)
            raise Failed("it has not shown the certificate of a %s" % role)
        try:
            upstream.send(own_get(route, target))
            response, body = await asyncio.wait_for(_read(upstream), fleet.settings.timeoutSeconds)
        except asyncio.TimeoutError:
            upstream.abort("no answer in time")
            raise Failed("no answer within %g s" % fleet.settings.timeoutSeconds)
        except Gone as gone:
            upstream.abort("gone")
            if used:
                fresh = True
                continue
            raise Failed("no answer: %s" % gone)
        except (ValueError, OverflowError) as mistake:
            upstream.abort("out of step")
            raise Failed("no HTTP: %s" % mistake)
        except BaseException:
            upstream.abort("stopped")
            raise
        if response.keeps():
            route.pool.give(upstream)
        else:
            upstream.abort("done")
        if not has_answer_line(response):
            raise Failed(foreign_answer(response, peer.node.name))
        return body, (time.monotonic() - began) * 1000


async def _read(upstream):
    response = await final_response(upstream)
    framing, body = response.body(b"GET"), bytearray()
    if getattr(framing, "length", None) is None or framing.length > LARGEST:
        # An edge's own page may be anything, and nobody wants to read it.
        return response, b""
    if not framing.done:
        await upstream.pump(framing, None, tee=body.extend)
    return response, bytes(body)


class Prober:
    """Looks at the paths of one peer, now and then, and at once when something looks wrong."""

    def __init__(self, peer):
        self.peer = peer
        self.due = {}

    async def run(self):
        peer = self.peer
        while True:
            settings = peer.fleet.settings
            now = time.monotonic()
            soon = []
            for path in list(peer.choice.paths):
                if self._is_due(path, now):
                    soon.append(self._look(path.key))
            if soon:
                await asyncio.gather(*soon)
            peer.wanted.clear()
            try:
                await asyncio.wait_for(peer.wanted.wait(), self._pause(settings))
                # Not at once: what was wrong may be over in a moment, and would only be counted twice.
                await asyncio.sleep(min(1.0, settings.timeoutSeconds / 3))
                self._hurry()
            except asyncio.TimeoutError:
                pass

    def _every(self, path):
        """Seconds between two looks; None: only when something looks wrong."""
        peer, settings = self.peer, self.peer.fleet.settings
        is_calm = path is peer.choice.active and path.up is not False and path is peer.choice.paths[0]
        if not peer.node.watched and (is_calm or self._is_spared(path)):
            return None
        every = settings.probeSeconds if path is peer.choice.active or path.up is False else settings.standbySeconds
        if path.misses >= HOPELESS:
            every *= SLOW
        return every if peer.node.watched else every * SLOW

    def _is_spared(self, path):
        """All looks at nodes behind a relay would go through that one; and whether it is there itself is known."""
        route = self.peer.routes.get(path.key)
        return path.up is not False and route is not None and route.way.relay is not None

    def _is_due(self, path, now):
        every = self._every(path)
        if every is None:
            return path.key in self.due and self.due[path.key] == 0
        return now >= self.due.get(path.key, 0)

    def _hurry(self):
        active = self.peer.choice.active
        for path in self.peer.choice.paths:
            if path is active or path.up is None:
                self.due[path.key] = 0

    def _pause(self, settings):
        now = time.monotonic()
        times = [self.due.get(path.key, 0) - now for path in self.peer.choice.paths if self._every(path) is not None]
        return max(0.02, min([*times, 60.0]))

    async def look_once(self, key: str) -> None:
        """Pings a path out of turn. The peer's own prober follows up a miss."""
        await self._look(key)
        path = self.peer.choice.find(key)
        if path is not None and path.misses:
            self.peer.wanted.set()

    async def _look(self, key):
        peer = self.peer
        path = peer.choice.find(key)
        try:
            body, milliseconds = await ask(peer, key)
            peer.good(key, milliseconds)
            peer.say_daemon(_daemon(body))
            if peer.daemon == "up":
                peer.fleet.absence.hear(peer.node.name)
            peer.folder = installed_folder.in_ping(body)
            peer.standby = standby_report.in_ping(body) if peer.node.watched and peer.is_voter() else None
            peer.fleet.leadership.hear(peer.node.name, body, peer.node.watched and peer.is_voter(), milliseconds / 1000)
            peer.fleet.list_updates.hear(peer, body)
        except Failed as failure:
            peer.probe_missed(key, str(failure))
        except KeyError:
            return
        except Exception as mistake:  # One of ours costs one look, not all that would follow.
            peer.probe_missed(key, "%s: %s" % (type(mistake).__name__, mistake))
        every = self._every(path) if path else None
        if every is None:
            self.due.pop(key, None)
            return
        if path.up is not False and path.misses:
            # One miss is followed up soon, so that a cut is known within seconds.
            every = min(every, 1.0, peer.fleet.settings.timeoutSeconds / 3)
        self.due[key] = time.monotonic() + every * random.uniform(0.8, 1.2)


def _daemon(body):
    try:
        return str(json.loads(body.decode())["daemon"])[:200]
    except (ValueError, KeyError, TypeError):
        return "unknown"
