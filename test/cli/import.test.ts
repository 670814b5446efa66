import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { renderInventory } from "../../cli/import/run";
import { importAnsible } from "../../cli/shared/importers/ansible";
import { importSshConfig } from "../../cli/shared/importers/sshConfig";
import { loadInventory } from "../../hosts/inventory";
import { fleet } from "./inProcess";

const INI = `# the fleet
bare.example
[gpu]
web[01:02].example:2222 ansible_host=203.0.113.1 # moved
six ansible_host=[2001:db8::1] ansible_ssh_common_args='-o ProxyJump=root@203.0.113.9:2200'
[gpu:vars]
ansible_user=ubuntu
ansible_become=true
ansible_ssh_private_key_file="~/.ssh/my key"
[all:vars]
ansible_user=admin
[all:children]
gpu
`;

describe("an Ansible inventory", () => {
  it("in INI: reads ranges, groups and variables", () => {
    const shared = { ssh_user: "ubuntu", ssh_key: "~/.ssh/my key" };
    expect(importAnsible(INI)).toEqual({
      hosts: [
        { name: "bare.example", ssh_host: "bare.example", ssh_user: "admin" },
        { name: "web01.example", ssh_host: "203.0.113.1", ssh_port: 2222, ...shared },
        { name: "web02.example", ssh_host: "203.0.113.1", ssh_port: 2222, ...shared },
        { name: "six", ssh_host: "2001:db8::1", ...shared, ssh_jump: "root@203.0.113.9:2200" },
      ],
      ignored: ["ansible_become", expect.stringContaining("ssh agent")],
    });
  });

  it("in YAML: a host's own values win, then those of the innermost group", () => {
    const text = `all:
  vars: {ansible_user: admin, ansible_port: 22}
  hosts:
    hub: {ansible_host: 203.0.113.10, ansible_user: "{{ operator }}"}
  children:
    gpu:
      vars: {ansible_user: outer}
      children:
        a100:
          vars: {ansible_user: inner}
          hosts: {gpu-1: {ansible_port: 2200}, gpu-2: }
`;
    expect(importAnsible(text)).toEqual({
      hosts: [
        { name: "hub", ssh_host: "203.0.113.10" },
        { name: "gpu-1", ssh_host: "gpu-1", ssh_port: 2200, ssh_user: "inner" },
        { name: "gpu-2", ssh_host: "gpu-2", ssh_user: "inner" },
      ],
      ignored: ["ansible_user (a template)"],
    });
  });

  it("in JSON: reads the output of ansible-inventory --list", () => {
    const text = JSON.stringify({
      _meta: { hostvars: { a: { ansible_host: "203.0.113.1" } } },
      all: { children: ["ungrouped", "gpu"] },
      gpu: { hosts: ["a", "b"] },
    });
    expect(importAnsible(text).hosts).toEqual([
      { name: "a", ssh_host: "203.0.113.1" },
      { name: "b", ssh_host: "b" },
    ]);
  });

  it("names the line that it cannot parse", () => {
    expect(() => importAnsible("a\n[x]\n<html> lang\n")).toThrow(
      'line 3 is no host of an Ansible inventory: "<html> lang"',
    );
  });
});

describe("an ssh_config", () => {
  it("takes the first value for each host, as ssh does, and runs no command", () => {
    const mark = join(tmpdir(), `fleet-import-${process.pid}`);
    const text = `User deploy
Host hub
  HostName 203.0.113.10
  Port 2200
Host gpu-* !gpu-9
  ProxyJump hub
Match exec "touch ${mark}"
  IdentityFile ~/.ssh/never
Host gpu-1 gpu-9
  HostName %h.example.com
  User late
  ForwardAgent yes
Host *
  IdentityFile ~/.ssh/id
`;
    const shared = { ssh_user: "deploy", ssh_key: "~/.ssh/id" };
    expect(importSshConfig(text)).toEqual({
      hosts: [
        { name: "hub", ssh_host: "203.0.113.10", ssh_port: 2200, ...shared },
        { name: "gpu-1", ssh_host: "gpu-1.example.com", ...shared, ssh_jump: "hub" },
        { name: "gpu-9", ssh_host: "gpu-9.example.com", ...shared },
      ],
      ignored: ["forwardagent", "match exec", expect.stringContaining("ssh agent")],
    });
    expect(existsSync(mark)).toBe(false);
  });
});

describe("the inventory", () => {
  it("has every host, disabled, and quotes names that the daemon would misread", () => {
    const hosts = ["010", "no", "1.10", "2025-01-05", "gpu-1"].map((name, index) => ({
      name,
      ssh_host: `203.0.113.${index + 1}`,
    }));
    const { plan, findings } = loadInventory(renderInventory(hosts), "x.yaml");
    expect([...(plan?.hosts.values() ?? [])].map(({ name, reason }) => [name, reason])).toEqual(
      hosts.map(({ name }) => [name, "p2p_enabled: false"]).sort(),
    );
    expect(findings.map(({ code }) => code)).toEqual(["voters-missing"]);
  });
});

describe("fleet import", () => {
  it("writes to a file, and replaces an existing one only with --force", async () => {
    const folder = mkdtempSync(join(tmpdir(), "fleet-import-"));
    try {
      const output = join(folder, "hosts.yaml");
      const run = (...more: string[]) => fleet(["import", "-", "--output", output, ...more], INI);
      const told = expect.stringMatching(
        /^not taken over: ansible_become, the keys of the ssh agent .*\n$/,
      );
      expect(await run()).toEqual({ code: 0, stdout: "", stderr: told });
      const written = readFileSync(output, "utf8");
      expect(written).toContain(
        "  web01.example:\n    ssh_host: 203.0.113.1\n    ssh_port: 2222\n",
      );
      writeFileSync(output, "mine\n");
      expect(await run()).toEqual({
        code: 2,
        stdout: "",
        stderr: `fleet: ${output} exists\n  --force replaces it\n`,
      });
      expect(readFileSync(output, "utf8")).toBe("mine\n");
      expect((await run("--force")).code).toBe(0);
      expect(readFileSync(output, "utf8")).toBe(written);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it("names the formats that it can read when the file is something else", async () => {
    const { code, stderr } = await fleet(["import", "-"], "hosts: []\n");
    expect({ code, stderr }).toEqual({
      code: 2,
      stderr:
        "fleet: cannot import -: it has no hosts\n" +
        "  give an Ansible inventory (INI, YAML, or what ansible-inventory --list prints) or an ssh_config\n",
    });
  });

  it("prints the documented JSON", async () => {
    const { stdout } = await fleet(["import", "-", "--json"], "[g]\na ansible_port=2200\n");
    expect(JSON.parse(stdout)).toEqual({
      file: "-",
      output: null,
      hosts: [{ name: "a", ssh_host: "a", ssh_port: 2200 }],
      ignored: [],
    });
  });
});

describe("the jump host of an imported host", () => {
  it.each([
    ["-o ProxyJump=ssh://root@203.0.113.9:2200", "root@203.0.113.9:2200"],
    [`-o ProxyCommand="ssh -W %h:%p -q ops@203.0.113.9"`, "ops@203.0.113.9"],
    [`-o 'ProxyCommand ssh -i ~/.ssh/key -p 2200 -l ops hub -W %h:%p'`, "ops@hub:2200"],
    ["-o StrictHostKeyChecking=no", undefined],
    // Options without an equivalent inventory key are reported, not dropped.
    ["-J first,second", null],
    [`-o ProxyCommand="nc -X connect %h %p"`, null],
  ])("reads %s", (text, jump) => {
    const { hosts, ignored } = importAnsible(`a\n[all:vars]\nansible_ssh_common_args=${text}\n`);
    expect(hosts[0]?.ssh_jump).toBe(jump ?? undefined);
    expect(ignored.includes("the jump host of a (ansible_ssh_common_args)")).toBe(jump === null);
  });

  it.each([
    "ProxyJump gate#since spring, or so",
    "ProxyJump gate # since spring",
    "ProxyCommand ssh -W %h:%p gate # Mira's route",
    "ProxyCommand=ssh gate nc %h %p\t#no forwarding there",
    "ProxyCommand ssh -i a#b -W %h:%p gate",
  ])("is read without the remark in %s", (line) =>
    expect(importSshConfig(`Host gate\nHost a\n  ${line}\n`).hosts[1]?.ssh_jump).toBe("gate"),
  );

  it("is reported when it cannot be imported", () => {
    const config = "Host a\n  ProxyJump b,c\nHost d\n  ProxyCommand ssh -W %h:%p hub\n";
    const { hosts, ignored } = importSshConfig(config);
    expect(hosts.map(({ ssh_jump }) => ssh_jump)).toEqual([undefined, "hub"]);
    expect(ignored).toEqual(["the jump host of a (proxyjump, proxycommand)"]);
  });
});
