import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { enableHosts } from "../../cli/shared/inventory/enableHosts";
import { loadInventory } from "../../hosts/inventory";
import { run } from "../../lab/fleet/run";
import { makeKeys, pinOf, startServer } from "../components/ssh/sshServer";
import { commandsToRun } from "../docs/commandsToRun";
import { fleet } from "./inProcess";
import { root } from "./run";

const FLEET = `# The fleet
p2p_voters: [hub]
hosts:
  hub:   # leads
    ssh_host: 192.0.2.1
    ringrift_path: /srv/ringrift/ai-service
    role: coordinator
    p2p_enabled: true

  gpu-1:
    ssh_host: 192.0.2.2
    p2p_enabled: false # new
  vast-1: { ssh_host: ssh4.example.com, ssh_port: 31003 }
  vast-2: { ssh_host: ssh4.example.com, ssh_port: 31004, status: stopped, p2p_enabled: false }
`;

const deployed = (text: string) =>
  [...(loadInventory(text, "f").plan?.hosts.values() ?? [])]
    .filter(({ action }) => action === "deploy")
    .map(({ name }) => name);

describe("enableHosts", () => {
  it("changes only the host's values, and takes the path from similar hosts", () => {
    expect(enableHosts(FLEET, ["gpu-1"]).text).toBe(
      FLEET.replace(
        "    p2p_enabled: false # new",
        "    ringrift_path: /srv/ringrift/ai-service\n    p2p_enabled: true # new",
      ),
    );
  });

  it("leaves a host unchanged that would not be deployed, and switches on the others", () => {
    const { text, refused } = enableHosts(FLEET, ["vast-1", "vast-2"], { path: "/w/ai-service" });
    expect([...refused]).toEqual([["vast-2", "status: stopped"]]);
    expect(text).toBe(
      FLEET.replace("31003 }", "31003, ringrift_path: /w/ai-service, p2p_enabled: true }"),
    );
  });

  it("switches on no host that merges the named one's anchor", () => {
    const text = `${FLEET}  a: &a\n    ssh_host: 192.0.2.8\n    p2p_enabled: false\n  b:\n    <<: *a\n    ssh_host: 192.0.2.9\n`;
    expect(deployed(enableHosts(text, ["a"]).text)).toEqual(["a", "hub"]);
  });

  it("keeps JSON valid", () => {
    const hosts = { a: { ssh_host: "192.0.2.1", p2p_enabled: false } };
    const { text } = enableHosts(JSON.stringify({ p2p_voters: ["a"], hosts }), ["a"]);
    expect(JSON.parse(text)).toMatchObject({ hosts: { a: { p2p_enabled: true } } });
  });

  it("gives a private address to other nodes only if they are in a private network too", () => {
    const text = FLEET.replace("192.0.2.2", "10.0.0.2");
    const outside = enableHosts(text, ["gpu-1"]).text;
    expect(outside).not.toContain("p2p_public_host");
    expect(loadInventory(outside, "f").findings.map(({ hint }) => hint)).toContainEqual(
      expect.stringContaining("set p2p_public_host: 10.0.0.2"),
    );
    const inside = text.replace("192.0.2.1", "10.0.0.1\n    p2p_public_host: 10.0.0.1");
    expect(enableHosts(inside, ["gpu-1"]).text).toContain("p2p_public_host: 10.0.0.2");
  });
});

describe("fleet enable", () => {
  let folder: string;
  const file = () => join(folder, "distributed_hosts.yaml");
  const read = () => readFileSync(file(), "utf8");
  const enable = (...args: string[]) => fleet(["enable", ...args], "", folder);
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "enable-"));
    writeFileSync(file(), FLEET);
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it("writes nothing in a dry run, or for a pattern without a host", async () => {
    const dry = await enable("vast-*,gpu-1", "--dry-run", "--json");
    expect(dry.code).toBe(0);
    expect(JSON.parse(dry.stdout)).toMatchObject({
      enabled: ["gpu-1", "vast-1"],
      refused: {},
      written: false,
      trust: null,
    });
    const typo = await enable("gpu-1", "gpu1");
    expect(typo.code).toBe(2);
    expect(typo.stderr).toMatch(/"gpu1" matches no host.*\n.*gpu-1/);
    expect(read()).toBe(FLEET);
  });

  it("fails for a stopped host that is named", async () => {
    const { code, stderr } = await enable("vast-2", "--no-trust");
    expect([code, stderr]).toEqual([1, "fleet: vast-2 stays as it is: status: stopped\n"]);
  });

  it("makes a fleet that passes check from what import wrote, without a Git forge", async () => {
    writeFileSync(
      join(folder, "hosts.ini"),
      "[gpu]\na ansible_host=10.0.0.1\nb ansible_host=10.0.0.2\nforge.example ansible_user=git\n",
    );
    expect((await fleet(["import", "hosts.ini", "-o", file(), "--force"], "", folder)).code).toBe(
      0,
    );
    const { code, stdout } = await enable("*", "--no-trust");
    expect(stdout).toContain("Next:\n  1. To record the SSH keys:\n       npx fleet trust a b\n");
    expect(code).toBe(0);
    expect((await fleet(["check"], "", folder)).stdout).toContain(
      "2 deploy, 1 skip, 0 refused; 0 errors",
    );
  });

  it("pins the key only with --yes, and then has nothing left to do", async () => {
    const keys = makeKeys();
    const server = await startServer({
      address: "127.0.0.1",
      hostKeys: [keys],
      operator: makeKeys(),
    });
    try {
      const entry = `  local:\n    ssh_host: 127.0.0.1\n    ssh_port: ${server.port}\n`;
      writeFileSync(file(), FLEET + entry);
      writeFileSync(join(folder, "Pulumi.prod.yaml"), "config:\n  p2p:controller: local\n");
      const argv = [process.execPath, join(root, "bin/fleet.js"), "enable", "local", "-s", "prod"];
      expect(await run(argv, { cwd: folder })).toMatchObject({ code: 1 });
      expect(read()).not.toContain("ssh_host_key");
      expect(await run([...argv, "--yes"], { cwd: folder })).toMatchObject({ code: 0 });
      expect(read()).toContain(`ssh_host_key: ${pinOf(keys)}`);
      const again = await run(argv, { cwd: folder });
      expect(again).toMatchObject({ code: 0, stdout: "already switched on: local\n" });
    } finally {
      await server.close();
    }
  });

  it("accepts the documented commands", async () => {
    for (const [, , ...words] of commandsToRun("fleet", "enable", { HOSTS: "gpu-1" }))
      expect(await enable(...words, "--no-trust")).toMatchObject({ code: 0 });
  });
});
