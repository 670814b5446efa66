/** `fleet exec`, `ssh` and `logs` against SSH servers in this process that run each command with sh. */

import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ServerChannel } from "ssh2";
import { RemoteOutput } from "../../cli/shared/remote/hostOutput";
import { run } from "../../lab/fleet/run";
import {
  type Keys,
  makeKeys,
  pinOf,
  startServer,
  type TestServer,
} from "../components/ssh/sshServer";
import { eventually } from "../eventually";
import { itUnless, NEEDS_LOOPBACK_RANGE } from "../skip";
import { root } from "./run";

const it = itUnless(NEEDS_LOOPBACK_RANGE);

describe("commands on hosts", () => {
  const folder = mkdtempSync(join(tmpdir(), "fleet-remote-"));
  const operator = makeKeys();
  const children = new Set<ChildProcess>();
  const servers: TestServer[] = [];
  const argv = (...args: string[]) => [process.execPath, join(root, "bin", "fleet.js"), ...args];
  const fleet = (...args: string[]) =>
    run(argv(...args), { cwd: folder, env: { PATH: process.env["PATH"], NO_COLOR: "1" } });

  /** Like sshd: the command's parent is a process of the session, and ends with it. */
  const shell = (name: string) => (channel: ServerChannel, command: string) => {
    const login = spawn("sh", ["-c", `sh -c "$1"; exit $?`, "sh", command], {
      env: { PATH: process.env["PATH"], SHELL: "/bin/sh", NAME: name },
    });
    children.add(login);
    login.stdout.on("data", (chunk: Buffer) => channel.write(chunk));
    login.stderr.on("data", (chunk: Buffer) => channel.stderr.write(chunk));
    login.stdin.on("error", () => undefined);
    channel.on("data", (chunk: Buffer) => login.stdin.write(chunk));
    channel.on("end", () => login.stdin.end());
    channel.on("close", () => login.kill("SIGKILL"));
    login.on("close", (code) => {
      channel.exit(code ?? 1);
      channel.end();
    });
  };

  const entry = (name: string, address: string, port: number, keys: Keys | null, more = "") =>
    `  ${name}: {ssh_host: ${address}, ssh_port: ${port}, ssh_user: root, ssh_key: ${folder}/key, ${
      keys ? `ssh_host_key: ${pinOf(keys)}, ` : ""
    }${more}status: ready, p2p_enabled: true, ringrift_path: /srv/r}\n`;

  beforeAll(async () => {
    writeFileSync(join(folder, "key"), operator.private, { mode: 0o600 });
    const [a, b, other] = [makeKeys(), makeKeys(), makeKeys()];
    const start = async (name: string, address: string, hostKeys: Keys) => {
      const options = { address, hostKeys: [hostKeys], operator, forwards: true };
      const server = await startServer({ ...options, run: shell(name) });
      servers.push(server);
      return server.port;
    };
    const ports = [await start("a", "127.4.0.1", a), await start("b", "127.4.0.2", b)] as const;
    writeFileSync(
      join(folder, "distributed_hosts.yaml"),
      [
        "p2p_voters: [a]\nhosts:\n",
        entry("a", "127.4.0.1", ports[0], a),
        entry("b", "127.4.0.2", ports[1], b),
        entry("behind", "127.4.0.2", ports[1], b, "ssh_jump: a, "),
        entry("changed", "127.4.0.2", ports[1], other),
        entry("unpinned", "127.4.0.2", ports[1], null),
      ].join(""),
    );
  });

  afterAll(async () => {
    for (const child of children) child.kill("SIGKILL");
    await Promise.all(servers.map((server) => server.close()));
    rmSync(folder, { recursive: true });
  });

  it("prefixes each line with the host's name, and exits by the policy", async () => {
    const command = `echo "$NAME 1"; echo "$NAME 2"; [ $NAME = a ] || { echo bad >&2; exit 3; }`;
    const { code, stdout, stderr } = await fleet("exec", "a,b", "--", command);
    expect([code, stdout.split("\n").sort()]).toEqual([
      1,
      ["", "a  a 1", "a  a 2", "b  b 1", "b  b 2"],
    ]);
    expect(stdout).toMatch(/a 1\na {2}a 2\n/);
    expect(stderr).toContain("b  bad\n");
    expect(stderr).toMatch(
      /fleet: b: exit code 3\nfleet: done on 1 of 2 hosts; beyond p2p:policy: /,
    );
    // `maxFailed` permits one failed host.
    writeFileSync(join(folder, "Pulumi.lax.yaml"), "config:\n  p2p:policy: {maxFailed: 1}\n");
    expect((await fleet("exec", "-s", "lax", "a,b", "--", command)).code).toBe(0);
  });

  it("sends nothing to a host whose key is unknown or has changed", async () => {
    const before = servers[1]?.attempts.length;
    const { code, stdout } = await fleet("exec", "--json", "a,changed,unpinned", "--", "echo hi");
    const { hosts } = JSON.parse(stdout) as { hosts: Record<string, Record<string, unknown>> };
    expect(code).toBe(1);
    expect(hosts["a"]).toEqual({
      outcome: "ok",
      code: 0,
      reason: null,
      stdout: "hi\n",
      stderr: "",
    });
    expect(hosts["changed"]).toMatchObject({ outcome: "unreachable", stdout: "" });
    expect(hosts["unpinned"]).toMatchObject({
      outcome: "untrusted",
      reason: "no ssh_host_key is pinned",
    });
    expect(servers[1]?.attempts.length).toBe(before);
    expect(await fleet("ssh", "unpinned", "true")).toMatchObject({
      code: 2,
      stderr:
        "fleet: unpinned: no ssh_host_key is pinned\n  npx fleet trust --file distributed_hosts.yaml unpinned\n",
    });
    expect((await fleet("ssh", "changed", "true")).code).toBe(255);
    expect(servers[1]?.attempts.length).toBe(before);
  });

  it("goes through a jump host whose key is pinned too", async () => {
    expect(await fleet("exec", "behind", "--", "echo $NAME")).toMatchObject({
      code: 0,
      stdout: "b\n",
    });
    expect(await fleet("ssh", "behind", "--", "echo", "$NAME;", "exit", "4")).toMatchObject({
      code: 4,
      stdout: "b\n",
    });
  });

  it("reports a host without logs", async () => {
    const { code, stderr } = await fleet("logs", "a");
    expect([code, stderr]).toEqual([1, expect.stringContaining("there are no logs")]);
    const several = await fleet("logs", "a,b", "-f");
    expect([several.code, several.stderr]).toEqual([
      1,
      expect.stringMatching(/^a {2}there are no logs.*\n(?:.*\n)*fleet: done on 0 of 2 hosts/m),
    ]);
  });

  it("prints new lines as they arrive with --follow", () => {
    const printed: string[] = [];
    const output = new RemoteOutput("a  ", (_, text) => printed.push(text), true);
    output.add("stdout", Buffer.from("one\ntw"));
    expect(printed).toEqual(["a  one\n"]);
    output.end();
    expect(printed).toEqual(["a  one\n", "a  tw\n"]);
  });

  it.each([["exec"], ["ssh"]])(
    "leaves no process running after an interrupted %s",
    async (name) => {
      const pidFile = join(folder, `${name}.pid`);
      const words = name === "exec" ? ["a", "--"] : ["a"];
      const [command = "", ...args] = argv(name, ...words, `echo $$ > ${pidFile}; sleep 600`);
      const child = spawn(command, args, { cwd: folder, stdio: "ignore" });
      children.add(child);
      const pid = await eventually(() =>
        existsSync(pidFile) ? readFileSync(pidFile, "utf8").trim() || undefined : undefined,
      );
      child.kill("SIGINT");
      expect(await new Promise((resolve) => child.once("exit", resolve))).not.toBe(0);
      expect(await eventually(() => !existsSync(`/proc/${pid}`) || undefined)).toBe(true);
    },
  );

  it("names what it cannot find", async () => {
    expect(await fleet("exec", "c*", "--", "true")).toMatchObject({
      code: 2,
      stderr: 'fleet: "c*" matches no host in use of distributed_hosts.yaml\n',
    });
  });
});
