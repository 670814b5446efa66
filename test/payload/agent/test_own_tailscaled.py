"""What the agent finds out about, and does to, a tailscaled that the host's owner has started."""

import unittest
from unittest import mock

import private  # noqa: F401

from agent import journal, state
from agent.facts import ssh_session
from agent.phases import join
from agent.tailnet import own_tailscaled, tailnet

USERSPACE = "tailscaled --tun=userspace-networking"


class Arguments(unittest.TestCase):
    def fact(self, *commands, device=None, address=None):
        processes = [(1, command.split()) for command in commands]
        with mock.patch.multiple(
            own_tailscaled,
            inspection=mock.Mock(processes=lambda: processes),
            is_in_container=lambda _: False,
        ):
            return own_tailscaled.fact(device, address)

    def test_reads_the_proxy_in_every_spelling(self):
        for flags, socks in {
            "": None,
            "--outbound-http-proxy-listen=localhost:1055": None,
            "--socks5-server=": None,
            "--socks5-server=localhost:0": None,
            "--socks5-server=localhost:1055": "localhost:1055",
            "-socks5-server :1055": "localhost:1055",
            "--socks5-server 0.0.0.0:1080": "localhost:1080",
            "--socks5-server=192.0.2.1:1055": "192.0.2.1:1055",
        }.items():
            self.assertEqual(self.fact(f"{USERSPACE} {flags}"), {"userspace": True, "socks": socks})
        self.assertEqual(self.fact("/usr/sbin/tailscaled"), {"userspace": False, "socks": None})

    def test_takes_the_one_of_two_that_has_the_hosts_address(self):
        both = ("/usr/sbin/tailscaled", f"{USERSPACE} --socks5-server=:1055")
        device = {"tun": True, "addresses": ["100.64.0.7"]}
        self.assertEqual(
            [self.fact(*both, device=device, address=one) for one in ("100.64.0.7", "100.64.0.8")],
            [{"userspace": False, "socks": None}, {"userspace": True, "socks": "localhost:1055"}],
        )

    def test_ignores_ours_and_other_programs(self):
        self.assertIsNone(self.fact(tailnet.OURS, "tailscaled be-child ssh", f"sh -c {USERSPACE}"))


class Session(unittest.TestCase):
    def fact(self, client, error="peer not found"):
        def ask(*words):
            if words[-1] not in ("100.64.0.9", "127.0.0.1:4000"):
                raise journal.Failed(error)
            return {"Node": {"Addresses": ["100.64.0.9/32"]}}

        variables = {"SSH_CONNECTION": f"{client} 192.0.2.1 22"} if client else {}
        # Only the parent has the variable, as under sudo.
        with mock.patch.multiple(
            ssh_session,
            IS_MAC=False,
            tailnet=mock.Mock(ask=ask),
            ancestors_of=lambda _: [-1],
            environment_of=lambda pid: variables if pid == -1 else {},
        ):
            return ssh_session.fact()

    def test_names_the_peer_with_and_without_a_tun_device(self):
        for client in ("100.64.0.9 5000", "127.0.0.1 4000"):
            self.assertEqual(self.fact(client), {"tailnetPeer": "100.64.0.9", "port": 22})

    def test_takes_no_gateway_for_a_peer(self):
        for client in ("192.0.2.7 4000", "127.0.0.1 5000", "100.65.1.1 4000"):
            self.assertEqual(self.fact(client), {"tailnetPeer": None, "port": 22})

    def test_does_not_guess(self):
        self.assertEqual([self.fact(""), self.fact("127.0.0.1 5000", "timeout")], [None, None])


class Login(unittest.TestCase):
    def tearDown(self):
        state.update(tailnet={})

    def join(self, backend, answer=(0, ""), **more):
        """Returns the flags of `tailscale up`, and the verdict."""
        device = dict.fromkeys(["nodeId", "name", "addresses", "keyExpiry", "loginServer"])
        device.update(ours=False, backend=backend, hostname="box", tags=[], online=True, health=[])
        flags = []

        def up(argv, key):
            flags.extend(argv[4:])
            device.update(backend="Running", tags=["tag:a"] if key else [])
            return answer

        spec = {"node": "h", "hostname": "h", "tags": ["tag:a"], "loginServer": None, "key": "k"}
        run = journal.Run("join", "h")
        client = mock.Mock(fact=device.copy, SOCKET="socket", cli=lambda: "tailscale")
        with mock.patch.multiple(join, up=up, tailnet=client, blame_proxy=mock.Mock()):
            join.join(run, {**spec, "acceptDns": False, **more})
        return flags, run.verdict()

    def test_starts_a_stopped_device_as_it_is(self):
        flags, verdict = self.join("Stopped", ownLogin="keep", keepsName=True)
        self.assertEqual([flags, verdict["ok"]], [["--hostname=box"], True])

    def test_does_not_record_a_tagged_device_as_its_own(self):
        flags, _ = self.join("Running", ownLogin="replace", keepsName=True)
        self.assertEqual(flags, ["--hostname=box", "--advertise-tags=tag:a", "--force-reauth"])
        self.assertFalse(state.load()["tailnet"]["login"])
        self.join("NeedsLogin")
        self.assertTrue(state.load()["tailnet"]["login"])

    def test_names_the_way_to_join_headscale(self):
        refusal = (1, "backend error: requested tags [tag:a] are invalid or not permitted")
        _, verdict = self.join("NeedsLogin", refusal, loginServer="https://hs.example")
        self.assertIn("tailscale up --reset --login-server=https://hs.example", verdict["error"])

    def test_tries_a_logout_three_times(self):
        state.update(tailnet={"login": True})
        found = {"ours": True, "backend": "Running", "name": "h"}
        closed = (1, "use of closed network connection")
        run = mock.Mock(side_effect=[closed, closed, (0, ""), closed, closed, closed])
        with mock.patch.multiple(tailnet, fact=lambda: found, run=run, time=mock.Mock()):
            self.assertEqual(tailnet.leave(), ("joined as h", "logged out"))
            self.assertRaisesRegex(journal.Failed, "closed network", tailnet.leave)


if __name__ == "__main__":
    unittest.main()
