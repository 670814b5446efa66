import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseDocument, stringify } from "yaml";
import { Lab } from "../../lab/fleet/lab";
import { type RunOptions } from "../../lab/fleet/run";
import { type RealAgent, startRealAgent } from "../components/ssh/realAgent";
import { makeKeys } from "../components/ssh/sshServer";
import { eventually } from "../eventually";
import { onLab } from "../onLab";

// The first run fills the cache: packages, base root, wheels.
jest.setTimeout(900_000);

const root = join(__dirname, "..", "..");
const HOSTS = ["s1", "u1", "p1", "b1"];

/** Every file of a host with the attributes that a change would affect: type, size, mode, owner, mtime, ctime. */
const LIST = `sudo -n true 2>/dev/null && set -- sudo; "$@" find / \\( -path /proc -o -path /sys \\) -prune -o -printf "%p\\t%y %s %m %U:%G %T@ %C@\\n" 2>/dev/null`;

/** Files that any login changes, even without a command, and files that the machine itself changes all the time. */
const NOT_OURS = [
  // sshd and PAM: the message of the day, the journal, login records.
  /^\/run(\/motd\.dynamic(\.new)?)?$/,
  /^\/var\/log\/journal\//,
  /^\/var\/log\/(wtmp|lastlog)$/,
  /^\/run\/utmp$/,
  // sudo: its credential timestamps.
  /^\/run\/sudo\/ts(\/|$)/,
  // networkd, every few seconds.
  /^\/run\/systemd\/netif(\/|$)/,
];

onLab("a probe", () => {
  let lab: Lab;
  const directory = mkdtempSync(join(tmpdir(), "e2e-probe-"));

  beforeAll(async () => {
    const fixture = (name: string) => join(root, "test", "lab", "hosts", "fixtures", name);
    const inventory = join(directory, "hosts.yaml");
    const text = readFileSync(fixture("four.yaml"), "utf8");
    writeFileSync(
      inventory,
      text.replaceAll("/ai-service }", "/ai-service, status: ready, p2p_enabled: true }"),
    );
    lab = await Lab.up({
      inventory,
      machines: fixture("fourMachines.yaml"),
      id: `p${randomBytes(3).toString("hex")}`,
    });
  });

  afterAll(async () => {
    await lab?.down();
    rmSync(directory, { recursive: true });
  });

  const files = async (host: string): Promise<Map<string, string>> => {
    const { code, stdout, stderr } = await lab.ssh(host, LIST, { timeout: 600_000 });
    // find exits with 1 if files disappear while it runs.
    if (code !== 0 && code !== 1) throw new Error(`${host}: ${code} ${stderr}`);
    return new Map(
      stdout
        .trimEnd()
        .split("\n")
        .map((line) => line.split("\t") as [string, string]),
    );
  };

  const probe = async (): Promise<Record<string, string>> => {
    const argv = [process.execPath, "bin/fleet.js", "status", "--json", "--parallel", "2"];
    const { stdout } = await lab.exec([...argv, lab.directory.inventory()], { cwd: root });
    const { hosts } = JSON.parse(stdout) as { hosts: { host: string; state: string }[] };
    return Object.fromEntries(hosts.map(({ host, state }) => [host, state]));
  };

  it("reaches twelve hosts behind one real sshd that accepts three logins at a time", async () => {
    const names = Array.from({ length: 12 }, (_, index) => `g${index + 1}`);
    // One sshd behind many ports, like a provider's gateway: its connection limits apply to all of them together. It
    // listens on 16 sockets at most, hence one address family.
    const ports = names.map((_, index) => 2201 + index);
    const listen = [22, ...ports].map((port) => `Port ${port}`).join("\\n");
    const set = `printf 'AddressFamily inet\\nMaxStartups 3:30:5\\nLogLevel VERBOSE\\n${listen}\\n' > /etc/ssh/sshd_config.d/polite.conf && systemctl restart ssh && sleep 1.1 && date +%s`;
    const since = (await lab.inside("s1", ["sh", "-c", set])).stdout.trim();
    const document = parseDocument(readFileSync(lab.directory.inventory(), "utf8"));
    const { s1 } = (document.toJS() as { hosts: Record<string, object> }).hosts;
    const hosts = Object.fromEntries(
      names.map((name, index) => [name, { ...s1, ssh_port: ports[index] }]),
    );
    const inventory = join(directory, "gateway.yaml");
    writeFileSync(inventory, stringify({ hosts }));
    const argv = [process.execPath, "bin/fleet.js", "status", "--json", inventory];
    const { stdout } = await lab.exec(argv, { cwd: root });
    const { hosts: found } = JSON.parse(stdout) as { hosts: { host: string; state: string }[] };
    expect(found.map(({ host, state }) => `${host} ${state}`).sort()).toEqual(
      names.map((name) => `${name} NOT STARTED`).sort(),
    );
    // `journalctl --sync` returns once the journal contains all earlier messages of sshd.
    const log = `journalctl --sync && journalctl -q -o cat --since @${since} -t sshd`;
    const lines = (await lab.inside("s1", ["sh", "-c", log])).stdout.split("\n");
    // One login each, and nothing that PerSourcePenalties would count: no drops, failures or unauthenticated connections.
    expect({
      accepted: lines.filter((line) => line.startsWith("Accepted publickey")).length,
      others: lines.filter((line) =>
        /MaxStartups|drop connection|Failed|Invalid|(closed|reset|isconnect).*preauth/.test(line),
      ),
    }).toEqual({ accepted: 12, others: [] });
    await lab.inside("s1", [
      "sh",
      "-c",
      "rm /etc/ssh/sshd_config.d/polite.conf; systemctl restart ssh",
    ]);
  });

  it("logs in with the right one of an agent's many keys, also through a jump host", async () => {
    const own = readFileSync(lab.directory.operatorKey(), "utf8");
    const [locked, publicKey] = [join(directory, "locked"), join(directory, "own.pub")];
    writeFileSync(locked, own, { mode: 0o600 });
    writeFileSync(publicKey, execFileSync("ssh-keygen", ["-y", "-f", locked]));
    execFileSync("ssh-keygen", ["-qp", "-a1", "-N", "passphrase", "-f", locked]);
    const { hosts } = parseDocument(readFileSync(lab.directory.inventory(), "utf8")).toJS() as {
      hosts: Record<string, object>;
    };
    const inventory = join(directory, "keys.yaml");
    const withKeys = {
      s1: { ...hosts["s1"], ssh_key: locked },
      u1: { ...hosts["u1"], ssh_key: publicKey, ssh_jump: "s1" },
      p1: { ...hosts["p1"], ssh_key: join(directory, "only-on-laptops") },
    };
    writeFileSync(inventory, stringify({ hosts: withKeys }));
    const others = Array.from({ length: 8 }, () => makeKeys().private);
    const [crowded, ofCi] = [await startRealAgent([...others, own]), await startRealAgent([own])];
    const fleet = async ({ socket }: RealAgent, command: string, ...args: string[]) => {
      const argv = [process.execPath, join(root, "bin", "fleet.js"), command, "--file", inventory];
      return (await lab.exec(["env", `SSH_AUTH_SOCK=${socket}`, ...argv, ...args])).stdout;
    };
    try {
      expect(JSON.parse(await fleet(crowded, "exec", "*", "--json", "--", "true")).hosts).toEqual({
        s1: expect.objectContaining({ outcome: "ok" }),
        u1: expect.objectContaining({ outcome: "ok" }),
        p1: expect.objectContaining({ outcome: "unreachable" }),
      });
      expect(await fleet(ofCi, "exec", "p1", "--", "id -un")).toContain("root");
      // These go through the system's ssh.
      expect(await fleet(crowded, "ssh", "u1", "--", "id -un")).toBe("ubuntu\n");
      expect(await fleet(ofCi, "ssh", "p1", "--", "id -un")).toBe("root\n");
    } finally {
      await Promise.all([crowded.stop(), ofCi.stop()]);
    }
  });

  it("runs a command on hosts of every kind, and ends it when the client disconnects", async () => {
    const fleet = (options: RunOptions, ...args: string[]) =>
      lab.exec([process.execPath, join(root, "bin", "fleet.js"), ...args], options);
    const onAll = ["exec", "--file", lab.directory.inventory(), "*"];
    const whole = await fleet({}, ...onAll, "--json", "--", "id -un; cat; exit 0");
    const { hosts, light } = JSON.parse(whole.stdout) as {
      light: string;
      hosts: Record<string, { outcome: string; stdout: string }>;
    };
    expect([whole.code, light, hosts]).toEqual([
      0,
      "yellow",
      {
        s1: expect.objectContaining({ outcome: "ok", stdout: "root\n" }),
        u1: expect.objectContaining({ outcome: "ok", stdout: "ubuntu\n" }),
        p1: expect.objectContaining({ outcome: "ok", stdout: "root\n" }),
        b1: expect.objectContaining({ outcome: "ok", stdout: "root\n" }),
        d1: expect.objectContaining({ outcome: "unreachable" }),
      },
    ]);
    const running = async (): Promise<string[]> => {
      const find = ["sh", "-c", "grep -alz '^4242$' /proc/[0-9]*/cmdline"];
      const found = await Promise.all(HOSTS.map((host) => lab.inside(host, find)));
      return HOSTS.filter((_, index) => found[index]?.code === 0);
    };
    const killed = new AbortController();
    // A process of root, which the login user cannot signal.
    const long = `[ "$(id -u)" = 0 ] || set -- sudo -n; "$@" sleep 4242`;
    const ended = fleet({ signal: killed.signal }, ...onAll, "--", long).catch(() => "killed");
    await eventually(async () => ((await running()).length === HOSTS.length ? true : undefined));
    killed.abort();
    await ended;
    expect(
      await eventually(async () => ((await running()).length === 0 ? "none" : undefined)),
    ).toBe("none");
  });

  it("reports a refused login in the host's own words, and ignores other output", async () => {
    const faults = [
      ["s1", "wrong-user"],
      ["u1", "sudo-password"],
      ["p1", "login-waits"],
      ["b1", "login-talks"],
      ["b1", "one-session"],
    ] as const;
    for (const [host, fault] of faults) await lab.break(host, fault);
    const argv = [process.execPath, "bin/fleet.js", "status", "--json", lab.directory.inventory()];
    const { stdout } = await lab.exec(argv, { cwd: root });
    const { hosts } = JSON.parse(stdout) as { hosts: { host: string; detail: string }[] };
    expect(Object.fromEntries(hosts.map(({ host, ...told }) => [host, told]))).toMatchObject({
      s1: {
        state: "DEGRADED",
        detail: expect.stringMatching(
          /wrong user \(ssh_user\); it said: Please login as the user "ubuntu"/,
        ),
      },
      u1: { state: "NOT STARTED", detail: expect.stringContaining("passwordless sudo") },
      p1: { state: "DEGRADED", detail: expect.stringContaining("it said: Accept the new terms") },
      b1: { state: "NOT STARTED" },
    });
    for (const host of HOSTS) await lab.heal(host);
    expect(Object.values(await probe())).not.toContain("DEGRADED");
  });

  it("changes no file on a host of any kind", async () => {
    const before = await Promise.all(HOSTS.map(files));
    // The states come from the agent's facts, not only from a connection.
    expect(await probe()).toEqual({
      s1: "NOT STARTED",
      u1: "NOT STARTED",
      p1: "NOT STARTED",
      b1: "NOT STARTED",
      d1: "UNREACHABLE",
    });
    const after = await Promise.all(HOSTS.map(files));
    const changed = HOSTS.flatMap((host, index) => {
      const [old, now] = [before[index], after[index]];
      if (!old || !now) throw new Error(`no list of ${host}`);
      expect(old.size).toBeGreaterThan(1_000);
      return [...new Set([...old.keys(), ...now.keys()])]
        .filter((path) => old.get(path) !== now.get(path))
        .filter((path) => !NOT_OURS.some((pattern) => pattern.test(path)))
        .map((path) => `${host} ${path}`);
    });
    expect(changed).toEqual([]);
  });

  // Must run last: the lab itself knows the hosts by their original keys.
  it("gives a host new SSH host keys, and pins them", async () => {
    const file = lab.directory.inventory();
    const pinOf = () =>
      parseDocument(readFileSync(file, "utf8")).getIn(["hosts", "u1", "ssh_host_key"]) as string;
    const before = pinOf();
    const argv = [process.execPath, "bin/fleet.js", "trust", "--renew", "u1", "--file", file];
    const { code, stdout, stderr } = await lab.exec(argv, { cwd: root });
    expect([code, stderr]).toEqual([0, ""]);
    expect(stdout).toMatch(/^u1: has new host keys, recorded in /);
    expect(pinOf()).not.toBe(before);
    expect((await probe())["u1"]).toBe("NOT STARTED");
    const kept = await lab.inside("u1", ["ls", "/etc/ssh/before-renewal"]);
    expect(kept.code).not.toBe(0);
  });
});
