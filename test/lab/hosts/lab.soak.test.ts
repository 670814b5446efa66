import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Lab } from "../../../lab/fleet/lab";
import { until } from "../../../lab/fleet/until";
import { onLab } from "../../onLab";
import { pinned, tracesOf, unpin } from "./traces";

// Not covered: systems with only control groups v2, and systemd as the machine's own PID 1 (lab/README.md describes how
// they were tested), because this depends on the test machine.

// The first run fills the cache: packages, base root, wheels.
jest.setTimeout(900_000);

const fixture = (name: string): string => join(__dirname, "fixtures", name);
const four = { inventory: fixture("four.yaml"), machines: fixture("fourMachines.yaml") };
const id = (): string => `t${randomBytes(3).toString("hex")}`;

const UNIT = `[Service]
ExecStart=/opt/ringrift-p2p/venv/bin/python /opt/ringrift-p2p/daemon.py
Restart=always
RestartSec=200ms
[Install]
WantedBy=multi-user.target
`;
const PROGRAM = `[program:ringrift-p2p-node]
command=/opt/ringrift-p2p/venv/bin/python /opt/ringrift-p2p/daemon.py
autorestart=true
startsecs=0
startretries=1000
`;
const UNIT_FILE = "/etc/systemd/system/ringrift-p2p-node.service";

onLab("a lab of one host of each kind", () => {
  let lab: Lab;
  let namespaces: string[];

  /** Output of a command on a host, without the last newline. */
  const on = async (host: string, command: string): Promise<string> => {
    const { code, stdout, stderr } = await lab.ssh(host, command, { timeout: 300_000 });
    if (code !== 0) throw new Error(`${host}: ${command}: ${code} ${stderr}`);
    return stdout.trimEnd();
  };
  const health = (address: string): Promise<string> =>
    lab
      .exec(["curl", "-s", "-m", "30", "-o", "/dev/null", "-w", "%{http_code}", url(address)])
      .then(({ stdout }) => stdout);
  const url = (address: string): string => `http://${address}:8770/health`;
  const daemonOf = async (host: string): Promise<string | undefined> =>
    (await lab.status()).find(({ name }) => name === host)?.daemon;
  const becomes = (host: string, daemon: string): Promise<boolean | null> =>
    until(async () => (await daemonOf(host)) === daemon, 300_000, 100);
  const login = async (host: string): Promise<number | null> =>
    (await lab.ssh(host, "true", { timeout: 120_000 })).code;
  /** For a host that does not respond: the client is killed after a short timeout. */
  const loginSoon = async (host: string): Promise<number | null> =>
    (await lab.ssh(host, "true", { timeout: 6_000 })).code;

  beforeAll(async () => {
    lab = await Lab.up({ ...four, id: id() });
    namespaces = pinned(lab.init);
    const daemon = readFileSync(fixture("daemon.py"), "utf8");
    for (const host of ["s1", "p1"]) {
      await lab.ssh(host, "mkdir -p /opt/ringrift-p2p && cat > /opt/ringrift-p2p/daemon.py", {
        input: daemon,
      });
      await on(host, "python3 -m venv /opt/ringrift-p2p/venv");
      await on(host, "/opt/ringrift-p2p/venv/bin/pip install -q psutil");
    }
    await lab.ssh("s1", `cat > ${UNIT_FILE}`, { input: UNIT });
    await on("s1", "systemctl enable -q --now ringrift-p2p-node");
    await lab.ssh("p1", "cat > /etc/supervisor/conf.d/ringrift-p2p-node.conf", { input: PROGRAM });
    await on("p1", "supervisorctl update");
    expect(await becomes("s1", "healthy")).toBe(true);
    expect(await becomes("p1", "healthy")).toBe(true);
  });

  afterAll(async () => {
    await lab?.down();
    unpin();
  });

  it("boots machines with systemd, and containers without", async () => {
    expect(await on("s1", "ps -p 1 -o comm=; systemctl is-system-running --wait")).toBe(
      "systemd\nrunning",
    );
    expect(await on("p1", "ps -p 1 -o comm=; pgrep -c supervisord")).toBe("(sd-stubinit)\n1");
    // Sorted, because `ps` may run before or after the shell starts the other commands of the pipe.
    const b1 = (await on("b1", "ps -e -o comm=; id -un")).split("\n");
    expect(b1.pop()).toBe("root");
    expect([...new Set(b1)].sort()).toEqual(["(sd-stubinit)", "bash", "ps", "sshd"]);
  });

  it("gives a user other than root passwordless sudo, and root no login", async () => {
    expect(await on("u1", "id -un; sudo -n id -un; stat -c %U ~/ringrift/ai-service/scripts")).toBe(
      "ubuntu\nroot\nubuntu",
    );
    const argv = lab.sshArgv("u1", ["true"], ["-l", "root"]);
    expect((await lab.exec(argv.slice(argv.indexOf("ssh")))).code).toBe(255);
    expect(await on("u1", "~/ringrift/ai-service/venv/bin/python -c 'import sys; print(1)'")).toBe(
      "1",
    );
  });

  it("has a TUN device only on the host that should have one", async () => {
    // TUNSETIFF with IFF_TUN and IFF_NO_PI: a container may have the device but no permission to use it.
    const program = `import fcntl, struct
fcntl.ioctl(open("/dev/net/tun", "r+b", 0), 0x400454CA, struct.pack("16sH22x", b"t0", 0x1001))`;
    const open = `sudo python3 -c '${program}' 2> /dev/null && echo yes || echo no`;
    const answers = await Promise.all(["s1", "u1", "p1", "b1"].map((host) => on(host, open)));
    expect(answers).toEqual(["yes", "no", "no", "no"]);
  });

  it("pins host keys in its copy of the inventory, and changes nothing else there", async () => {
    const copy = readFileSync(lab.inventory, "utf8");
    expect(copy).toContain("# a comment that stays");
    const key = (await on("b1", "cat /etc/ssh/ssh_host_ed25519_key.pub")).split(" ")[1];
    expect(copy).toContain(`ssh_host_key: ssh-ed25519 ${key}`);
    expect(copy.match(/ssh_host_key/g)).toHaveLength(5);
    expect(copy.match(/ssh_key/g)).toHaveLength(5);
  });

  it("installs Debian packages from its own mirror", async () => {
    expect(
      await on(
        "u1",
        "sudo apt-get -qq update && sudo apt-get -qq install lsof > /dev/null 2>&1; command -v lsof",
      ),
    ).toBe("/usr/bin/lsof");
  });

  it("reports the state of every host", async () => {
    const look = async () =>
      (await lab.status()).map(({ name, kind, state, sshd, daemon, node, faults }) => [
        name,
        kind,
        state,
        sshd,
        daemon,
        node,
        ...faults,
      ]);
    // A daemon that needs more than 3 s to answer is reported as `silent`, which happens on a busy machine.
    let rows = await look();
    for (let tries = 0; tries < 60 && rows.flat().includes("silent"); tries += 1)
      rows = await look();
    expect(rows).toEqual([
      ["s1", "systemd", "running", true, "healthy", "test"],
      ["u1", "systemd", "running", true, "none", null],
      ["p1", "supervisord", "running", true, "healthy", "test"],
      ["b1", "bare", "running", true, "none", null],
      ["d1", "dead", "dead", false, "none", null],
    ]);
  });

  it("rejects a fault for the dead host and an unknown host", async () => {
    await expect(lab.break("d1", "cut")).rejects.toThrow(
      "d1: the lab has no machine at this address on purpose",
    );
    await expect(lab.restart("x9")).rejects.toThrow(
      `"x9" is not a host of lab ${lab.id}: s1, u1, p1, b1, d1`,
    );
  });

  describe("faults", () => {
    it.each(["s1", "p1"])(
      "daemon-killed: the daemon of %s restarts as another process",
      async (host) => {
        const pid = "ss -Hltnp 'sport = :8770' | sed 's/.*pid=//; s/,.*//'";
        const before = await on(host, pid);
        expect(await lab.break(host, "daemon-killed")).toBe(true);
        expect(await becomes(host, "healthy")).toBe(true);
        expect(await on(host, pid)).not.toBe(before);
        expect(lab.faults(host)).toEqual([]);
        expect(await lab.heal(host)).toEqual([]);
      },
    );

    it("daemon-missing-module: the daemon crashes until psutil is back", async () => {
      const list = "find /opt/ringrift-p2p/venv -name __pycache__ -prune -o -print | sort";
      const before = await on("s1", list);
      expect(await lab.break("s1", "daemon-missing-module")).toBe(true);
      expect(await lab.break("s1", "daemon-missing-module")).toBe(false);
      expect(await becomes("s1", "none")).toBe(true);
      const crash = await until(
        async () => (await on("s1", "journalctl -u ringrift-p2p-node -n 20")).includes("'psutil'"),
        120_000,
      );
      expect(crash).toBe(true);
      expect(await lab.heal("s1", "cut")).toEqual([]);
      expect(await lab.heal("s1")).toEqual(["daemon-missing-module"]);
      await on("s1", "systemctl reset-failed ringrift-p2p-node; systemctl start ringrift-p2p-node");
      expect(await becomes("s1", "healthy")).toBe(true);
      expect(await on("s1", list)).toBe(before);
    });

    it("daemon-missing-module: a module that was reinstalled meanwhile stays", async () => {
      await lab.break("p1", "daemon-missing-module");
      await on("p1", "/opt/ringrift-p2p/venv/bin/pip install -q --force-reinstall psutil");
      const marked = "/opt/ringrift-p2p/venv/lib/python3.11/site-packages/psutil/repaired";
      await on("p1", `touch ${marked}`);
      await lab.heal("p1");
      expect(
        await on("p1", `ls ${marked}; find / -xdev -name '*lab-taken-away*' 2> /dev/null || true`),
      ).toBe(marked);
      await on("p1", "supervisorctl restart ringrift-p2p-node");
      expect(await becomes("p1", "healthy")).toBe(true);
    });

    it("unit-edited: heals to the same content and time", async () => {
      const look = `sha256sum ${UNIT_FILE}; stat -c '%a %U %.9Y' ${UNIT_FILE}`;
      const restarts = "systemctl show -P Restart -P NeedDaemonReload ringrift-p2p-node";
      const before = await on("s1", look);
      await lab.break("s1", "unit-edited");
      expect(await on("s1", look)).not.toBe(before);
      expect((await on("s1", restarts)).split("\n").sort()).toEqual(["no", "no"]);
      expect(await lab.heal("s1")).toEqual(["unit-edited"]);
      expect((await on("s1", restarts)).split("\n").sort()).toEqual(["always", "no"]);
      expect(await on("s1", look)).toBe(before);
    });

    it("unit-edited: a file that was replaced meanwhile stays", async () => {
      const file = "/etc/supervisor/conf.d/ringrift-p2p-node.conf";
      await lab.break("p1", "unit-edited");
      expect(await on("p1", `grep -c '^autorestart=false' ${file}`)).toBe("1");
      await on("p1", `sed -i 's/^autorestart=.*/autorestart=unexpected/' ${file}`);
      await lab.heal("p1");
      expect(await on("p1", `grep ^autorestart ${file}`)).toBe("autorestart=unexpected");
    });

    it.each(["s1", "b1"])("cut: nothing reaches %s, and others are not affected", async (host) => {
      await lab.break(host, "cut");
      expect(await loginSoon(host)).not.toBe(0);
      expect(await login("u1")).toBe(0);
      expect((await lab.inside(host, ["hostname"])).stdout).toBe(`${host}\n`);
      expect(await lab.heal(host)).toEqual(["cut"]);
      expect(await login(host)).toBe(0);
    });

    it.each(["s1", "b1"])(
      "stalled-sshd: %s accepts connections and sends nothing",
      async (host) => {
        await lab.break(host, "stalled-sshd");
        const address = lab.machine(host).address;
        const listen = `exec 3<>/dev/tcp/${address}/22 && echo accepted && timeout 1 cat <&3 | wc -c`;
        expect((await lab.exec(["bash", "-c", listen])).stdout).toBe("accepted\n0\n");
        expect(await loginSoon(host)).not.toBe(0);
        expect(await lab.heal(host)).toEqual(["stalled-sshd"]);
        expect(await login(host)).toBe(0);
      },
    );

    it("disk-full: nothing can be written until it is healed", async () => {
      const write = "sh -c 'echo x > /root/probe' 2> /dev/null && echo written || echo full";
      await lab.break("s1", "disk-full");
      expect(await on("s1", write)).toBe("full");
      expect(await on("s1", "df --output=avail / | tail -n 1 | tr -d ' '")).toBe("0");
      await lab.heal("s1");
      expect(await on("s1", `${write}; rm /root/probe`)).toBe("written");
    });

    it("slow-link: an answer takes at least twice the delay, until it is healed", async () => {
      const connect = async (): Promise<number> => {
        const write = "%{time_connect}";
        const argv = ["curl", "-s", "-o", "/dev/null", "-w", write, url("10.77.1.1")];
        return Number((await lab.exec(argv)).stdout);
      };
      await lab.break("s1", "slow-link");
      await health("10.77.1.1");
      expect(await connect()).toBeGreaterThanOrEqual(0.29);
      expect(await login("s1")).toBe(0);
      expect(await on("s1", "head -c 300000 /dev/zero | wc -c")).toBe("300000");
      expect((await lab.ssh("s1", "cat | wc -c", { input: "x".repeat(200_000) })).stdout).toBe(
        "200000\n",
      );
      expect(await lab.heal("s1")).toEqual(["slow-link"]);
      const fast = await until(async () => (await connect()) < 0.29, 300_000);
      expect(fast).toBe(true);
      const left = await lab.exec(["ip", "-br", "link"]);
      expect(left.stdout).not.toContain("slow");
    });

    it("index-down: the index and the mirror are unreachable for that host only", async () => {
      const fetch =
        "curl -s -o /dev/null -w '%{http_code}' http://10.77.0.1:8080/simple/psutil/ || true";
      await lab.break("s1", "index-down");
      expect(await on("s1", fetch)).toBe("000");
      expect(await on("p1", fetch)).toBe("200");
      await lab.heal("s1");
      expect(await on("s1", fetch)).toBe("200");
    });

    it.each(["s1", "p1"])("port-taken: another program uses the port of %s", async (host) => {
      await lab.break(host, "port-taken");
      expect(await becomes(host, "foreign")).toBe(true);
      await lab.heal(host);
      await on(
        host,
        host === "s1" ? "systemctl restart ringrift-p2p-node" : "supervisorctl restart all",
      );
      expect(await becomes(host, "healthy")).toBe(true);
      expect(
        await on(host, "find / -xdev -name 'somebody-else*'; ls /run | grep -c somebody || true"),
      ).toBe("0");
    });

    it.each(["s1", "b1"])("off: %s is off, and boots from its own disk", async (host) => {
      await on(host, "echo kept > /var/tmp/kept");
      await lab.break(host, "off");
      expect(lab.isUp(host)).toBe(false);
      expect(await loginSoon(host)).not.toBe(0);
      await expect(lab.restart(host)).rejects.toThrow(`${host} is off: heal it first`);
      await lab.heal(host);
      expect(await on(host, "cat /var/tmp/kept")).toBe("kept");
    });
  });

  describe("restart", () => {
    it("reboots a machine: a new boot ID, the same disk, and the daemon starts by itself", async () => {
      const boot = "cat /proc/sys/kernel/random/boot_id";
      const before = await on("s1", boot);
      await lab.restart("s1");
      expect(await on("s1", boot)).not.toBe(before);
      expect(await becomes("s1", "healthy")).toBe(true);
    });

    it("runs a container's start script", async () => {
      await on("b1", "echo 'echo started > /root/proof' >> /root/onstart.sh");
      await lab.restart("b1");
      const ran = await until(
        async () => (await on("b1", "cat /root/proof || true")) === "started",
        120_000,
      );
      expect(ran).toBe(true);
      await on("b1", "rm /root/proof && sed -i '$d' /root/onstart.sh");
    });

    it("keeps faults that a restart would undo", async () => {
      await lab.break("b1", "cut");
      await lab.restart("b1");
      expect(await loginSoon("b1")).not.toBe(0);
      await lab.heal("b1");
      expect(await login("b1")).toBe(0);
    });
  });

  describe("another lab beside it", () => {
    it("has the same addresses and its own hosts, and leaves nothing", async () => {
      const other = await Lab.up({ ...four, id: id() });
      const theirs = pinned(other.init);
      await other.ssh("s1", "echo other > /root/mark");
      expect((await lab.ssh("s1", "cat /root/mark")).code).toBe(1);
      expect(tracesOf(other.id, theirs)).not.toEqual([]);
      await other.down();
      expect(tracesOf(other.id, theirs)).toEqual([]);
      expect(await login("s1")).toBe(0);
    });

    it("is rejected under the same name, and does not affect the first one", async () => {
      await expect(Lab.up({ ...four, id: lab.id })).rejects.toThrow(
        `lab "${lab.id}" exists already`,
      );
      expect(await login("s1")).toBe(0);
    });
  });

  it("leaves nothing behind", async () => {
    const visitor = lab.exec(["sleep", "900"]);
    await lab.down();
    expect((await visitor).code).not.toBe(0);
    expect(tracesOf(lab.id, namespaces)).toEqual([]);
    await lab.down();
  });
});
