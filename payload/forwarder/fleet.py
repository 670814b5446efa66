"""Everything that runs: listeners, peers, probes, and the files that tell what to do. Only this module changes them."""
import asyncio, hashlib, os, resource, sys, time
from forwarder import disk_thread
from forwarder.admin import Admin
from forwarder.auth.daemon_token import DaemonToken
from forwarder.auth.trust import Trust
from forwarder.clock import steady_clock
from forwarder.config import settings as files
from forwarder.config.list_updates import ListUpdates
from forwarder.config.secret_files import SecretFiles
from forwarder.config.settings import Node
from forwarder.config.watch import Watch, stamp
from forwarder.events import LONGEST, Events, write_whole
from forwarder.http.connection_limit import ConnectionLimit, limits
from forwarder.http.dial import Dialler, Failed, from_address
from forwarder.http.http1 import read_response, write_head
from forwarder.http.wire import Gone, Wire
from forwarder.jobs.activity import Activity
from forwarder.jobs.claims import Claims
from forwarder.jobs.drain import Drain
from forwarder.jobs.leader_queue import LeaderQueue
from forwarder.jobs.pending_switch import PendingSwitch
from forwarder.jobs.requeue import Requeue
from forwarder.jobs.results import Results
from forwarder.leader.absence import Absence
from forwarder.leader.leadership import Leadership
from forwarder.listeners import Listeners
from forwarder.relay.relay_hub import Hub
from forwarder.relay.relay_pages import RelayPages
from forwarder.relay.relays import Relays
from forwarder.routing import tailnet_devices
from forwarder.routing.inbound import Inbound
from forwarder.routing.tailnet_callers import TailnetCallers
from forwarder.routing.outbound import Outbound
from forwarder.routing.own_address import OwnAddress
from forwarder.routing.peer import Peer
from forwarder.routing.ping import Prober

LOOK = 2.0
# Seconds between two questions to tailscaled: while something is missing or down on the tailnet, and else.
RESTLESS, CALM = 4.0, 30.0
# No node can have this name: it is the shared entry, where any of them may answer.
ENTRY = "*"


class Fleet:
    """`own` and `nodes` are the two settings files, `state` the folder for what outlives the process."""

    def __init__(self, own, nodes, state, libraries=(), has_own_address=False):
        self.own, self.nodes, self.state = own, nodes, state
        # Paths of the wheels from which a broker's link imports its library.
        self.libraries = tuple(libraries)
        self.settings = None
        self.name = b""
        self.digest = self.mistake = None
        self.daemon_token = DaemonToken()
        self.dialler = Dialler()
        folder = os.path.dirname(nodes or "")
        self.drain, self.pending = Drain(os.path.join(folder, "drain")), PendingSwitch(self, folder)
        self.activity = Activity()
        self.events = Events(state and os.path.join(state, "events.jsonl"), self.say)
        self.watch = Watch(self.events)
        self.secrets = SecretFiles(self.watch)
        self.trust, self.list_updates = Trust(self), ListUpdates(self)
        self.inbound, self.outbound, self.desk = ConnectionLimit(8), ConnectionLimit(8), ConnectionLimit(32)
        self.door = Inbound(self)
        self.has_own_address, self.own_address = has_own_address, OwnAddress(self)
        self.queue, self.claims = LeaderQueue(self, self._server_of), Claims(os.path.join(state or os.devnull, "claims.json"))
        self.results, self.requeue = Results(self, self.queue), Requeue(self, os.path.join(folder, "ended-jobs.json"))
        self.hub, self.relay_pages, self.relays = Hub(self), RelayPages(self), Relays(self)
        self.admin = Admin(self)
        self.leadership = Leadership(state, self.events)
        self.absence = Absence(state, steady_clock())
        self.peers = {}
        self.probes = {}
        self.listeners = Listeners(self)
        self.tasks = set()
        self.began = time.monotonic()
        self.daemon = "unknown"
        self._own = self.nodes_text = b"{}"
        # Devices of the tailnet, and why tailscaled could not be asked for them.
        self.devices, self.tailnet_problem = [], None
        self.callers, self._has_tailscaled = TailnetCallers(), False
        self._asked = None
        self._seen = {}

    def say(self, text):
        print(text, file=sys.stderr, flush=True)

    def spawn(self, coroutine):
        task = asyncio.get_event_loop().create_task(coroutine)
        self.tasks.add(task)
        task.add_done_callback(self._done)
        return task

    def _done(self, task):
        self.tasks.discard(task)
        if not task.cancelled() and task.exception() is not None:
            self.say("task ended: %r" % task.exception())

    def _server_of(self, name: str) -> "Outbound | OwnAddress | None":
        if name == self.settings.node:
            return self.own_address
        return Outbound(self.peers[name], keeps_results=False) if name in self.peers else None

    def waiting(self):
        """What is missing before anybody can be served."""
        if not self.settings:
            return [self.mistake or "no settings"]
        found = list(filter(None, [self.trust.obstacle()]))
        return found + (["not listening yet"] if self.listeners.is_starting else self.listeners.closed_door())

    # --- running --------------------------------------------------------------------

    async def run(self):
        self.events.add("started", reason="pid %d" % os.getpid())
        await self._once(self.look)
        jobs = [self._every(1.0, self._sweep)]
        jobs += [self._every(LOOK, job) for job in (self.look, self._look_at_daemon, self._ask_tailscaled, self.list_updates.look, self.results.deliver, self.requeue.look, self.pending.look)]
        await asyncio.gather(*(self.spawn(job) for job in jobs))

    async def _every(self, seconds, job):
        while True:
            await self._once(job)
            await asyncio.sleep(seconds)

    async def _once(self, job):
        try:
            await job()
        except Exception as error:  # A mistake of ours costs one turn, not the process.
            self.say("%s: %s: %s" % (job.__name__, type(error).__name__, error))

    async def _sweep(self):
        for kind, connections in (("inbound", self.inbound), ("outbound", self.outbound), ("admin", self.desk)):
            connections.sweep()
            if news := connections.news():
                self.events.add("too many connections", reason="%s: %s" % (kind, news))
        if self.settings:
            self.relays.sweep()
        self.events.save()

    async def _look_at_daemon(self):
        if self.settings:
            self.daemon = await self._daemon()

    async def _daemon(self):
        """`up` when anything answers HTTP there; busy is not down."""
        port = self.settings.daemon_port
        try:
            wire = await from_address("127.0.0.1", port, "127.0.0.1", Wire, 3)
        except Failed as failure:
            return str(failure)
        try:
            wire.send(write_head(b"GET /health HTTP/1.1", [b"Host: 127.0.0.1:%d" % port, b"Connection: close"]))
            head = await asyncio.wait_for(wire.head(), 5)
            return "up" if head and read_response(head) else "closed the connection"
        except asyncio.TimeoutError:
            return "hangs: no answer within 5 s"
        except Exception as error:
            return str(error) or type(error).__name__
        finally:
            wire.abort("done")

    # --- settings -------------------------------------------------------------------

    async def look(self):
        """Reads what changed. What cannot be used is said once, and the last good settings stay."""
        self._look_at_settings()
        if self.settings:
            self._look_at_secrets()
            self.trust.look()
            self._look_at_leader()
            await self.listeners.bind()

    def _look_at_leader(self) -> None:
        self.leadership.check(self.settings.node, self.settings.leader)
        self.leadership.keep_lease(self.settings.fence)
        leader = self.settings.leader
        self.absence.look(leader.node if leader and leader.node != self.settings.node else None)
        others = [name for name, peer in self.peers.items() if not peer.node.watched and name != ENTRY]
        for name in self.leadership.peers_to_ask(others):
            self.peers[name].wanted.set()

    def _look_at_settings(self):
        identity = self.settings and self.settings.identity
        now = [stamp(self.own), stamp(self.nodes), identity and stamp(identity.roots)]
        if now == self._seen.get("settings") and (self.settings or self.mistake):
            return
        self._seen["settings"] = now
        try:
            own, nodes = files.read(self.own), files.read(self.nodes)
            fresh, nodes = self.list_updates.newest(own, nodes, files.parse(own, nodes, self.devices))
        except OSError as error:
            # Such as too many open files: the next look may succeed.
            self._seen.pop("settings")
            self._keep(str(error))
            return
        except Exception as error:  # Whatever is wrong with them, the last good ones stay.
            self._keep(str(error) or type(error).__name__)
            return
        self.mistake = None
        self._adopt(fresh, own, nodes)
        self._remember(own, nodes)

    def use_list(self, nodes: bytes) -> None:
        """Replaces the list of nodes with one from a voter. @raises Mistake"""
        self._adopt(files.parse(self._own, nodes, self.devices), self._own, nodes)
        self._remember(self._own, nodes)
        self.trust.review()

    def _keep(self, mistake):
        # It names what was found there, which may be anything.
        mistake = mistake[:LONGEST]
        if mistake != self.mistake:
            self.mistake = mistake
            self.events.add("settings refused", reason=mistake)
        if self.settings or self.state is None:
            return
        try:
            own, nodes = (files.read(os.path.join(self.state, name)) for name in ("last-own.json", "last-nodes.json"))
            fresh = files.parse(own, nodes, self.devices)
        except Exception:
            return
        self._adopt(fresh, own, nodes)
        self.mistake = mistake
        self.events.add("settings", reason="the last good ones are used")

    def _adopt(self, fresh, own, nodes):
        digest, old = hashlib.sha256(own + b"\0" + nodes).hexdigest()[:16], self.settings
        is_new = digest != self.digest
        if not is_new and fresh.places == old.places:
            return
        self.settings, self.digest, self.name = fresh, digest, fresh.node.encode()
        # Without descriptors nobody could be dialled, and the paths would be blamed.
        descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)[0]
        self.inbound.most, self.outbound.most = limits(descriptors, len(fresh.nodes), int(fresh.inboundConnections), int(fresh.outboundConnections))
        self._own, self.nodes_text = own, nodes
        self._arrange()
        if old:
            self.door.forget(old.nodes.keys() - fresh.nodes.keys())
        if is_new:
            self.events.add("settings", reason="%s with %d peers" % (digest, len(fresh.peers)))
        known = old.places if old else {}
        moved = ["%s is %s" % (name, "at " + at if at else "gone") for name, at in fresh.places.items() if at != known.get(name)]
        if moved:
            self.events.add("tailnet", reason=", ".join(moved))

    async def _ask_tailscaled(self):
        """Peers' places in the tailnet change without anybody's settings: a host joins, or joins anew."""
        placed = [peer for peer in self.peers.values() if peer.node.device]
        paths = [peer.choice.find("tailscale") for peer in placed]
        is_calm = self.tailnet_problem is None and all(path and path.up is not False for path in paths)
        now = time.monotonic()
        if not placed or self._asked is not None and now - self._asked < (CALM if is_calm else RESTLESS):
            return
        self._asked = now
        try:
            self.devices = tailnet_devices.read(await tailnet_devices.ask(self.settings.tailscaled))
            self.tailnet_problem, self._has_tailscaled = None, True
        except (OSError, ValueError, Gone, asyncio.TimeoutError) as error:
            # What was known stands: it restarts, or is logged in anew.
            self.tailnet_problem = str(error) or "tailscaled does not answer"
            if not self._has_tailscaled:
                self.devices = self.callers.devices()
        if files.placed(self.settings.nodes, self.devices) != self.settings.places:
            self._adopt(files.parse(self._own, self.nodes_text, self.devices), self._own, self.nodes_text)

    def _remember(self, own, nodes):
        if self.state is None:
            return
        try:
            write_whole(os.path.join(self.state, "last-own.json"), own)
            write_whole(os.path.join(self.state, "last-nodes.json"), nodes)
            disk_thread.flush_soon(os.path.join(self.state, "last-own.json"), os.path.join(self.state, "last-nodes.json"))
        except OSError as error:
            self.say("the settings cannot be kept: %s" % error)

    def _arrange(self):
        wanted = dict(self.settings.peers)
        # Who answers there would ask itself.
        if self.settings.entry and not self.settings.serves_entry:
            wanted[ENTRY] = Node(ENTRY, 0, self.settings.entry_port, False, [self.settings.entry])
        for name in [name for name in self.peers if name not in wanted]:
            self.peers.pop(name).close("not in the fleet any more")
            self.probes.pop(name).cancel()
        for name, node in wanted.items():
            peer = self.peers.get(name)
            if peer:
                peer.arrange(node)
                peer.wanted.set()
            else:
                peer = self.peers[name] = Peer(node, self)
                peer.listener = Outbound(peer)
                self.probes[name] = self.spawn(Prober(peer).run())
        self.relays.arrange()

    def _look_at_secrets(self):
        settings = self.settings
        self.daemon_token.point(settings.release_file, settings.token_prefix)
        self.secrets.look(settings)
        if settings.ca_file:
            self.watch.read("certificates", settings.ca_file, self.dialler.trust)
        is_new = not settings.ca_file and self.watch.forget("certificates")
        if self.dialler.context is None or is_new:
            self.dialler.trust(None)
