/** Compares the import of an Ansible inventory with Ansible itself. No host is contacted. */

import { execFileSync, spawnSync } from "node:child_process";
import { chmodSync, existsSync, readFileSync } from "node:fs";
import { userInfo } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { stringify } from "yaml";
import { importAnsible, importAnsibleFolder } from "../../../cli/shared/importers/ansible";
import { type Imported, type ImportedHost } from "../../../cli/shared/importers/importedHost";
import { importFile } from "../../../cli/shared/importers/importFile";
import { ensureVirtualEnv } from "../../lint/tools";
import { describeUnless, itUnless } from "../../skip";
import { fleet } from "../inProcess";
import { type Files, loginIn, useFolders } from "./files";

const folderWith = useFolders();
/** macOS 14 has no C.UTF-8. */
const LC_ALL = process.platform === "darwin" ? "en_US.UTF-8" : "C.UTF-8";
const NEEDS_PYTHON =
  spawnSync("python3", ["-c", "import sys; assert sys.version_info >= (3, 11)"]).status !== 0 &&
  "Ansible needs Python 3.11";

function python(args: readonly string[], folder: string): string {
  const bin = ensureVirtualEnv("ansible", join(__dirname, "requirements.txt"));
  return execFileSync(join(bin, "python"), args, {
    cwd: folder,
    env: { PATH: process.env["PATH"], HOME: folder, LC_ALL },
    encoding: "utf8",
    stdio: "pipe",
  });
}

/** The source is the folder `inventory` if it has a subfolder `more`, and else `inventory/hosts`. */
function importFrom(folder: string): Imported {
  const [file, options] = [join(folder, "inventory", "hosts"), { workingFolder: folder }];
  return existsSync(join(folder, "inventory", "more"))
    ? importAnsibleFolder(join(folder, "inventory"), options)
    : importAnsible(readFileSync(file, "utf8"), { ...options, file });
}

const byName = (hosts: readonly ImportedHost[]) =>
  Object.fromEntries(hosts.map(({ name, ...keys }) => [name, keys]));

interface Listing {
  readonly hosts?: readonly string[];
  readonly hostvars?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
}

function compareWithListing(cases: readonly Files[]): void {
  const folders = cases.map(folderWith);
  python([join(__dirname, "list_inventories.py"), ...folders], folderWith({}));
  for (const [index, folder] of folders.entries()) {
    const text = readFileSync(join(folder, "list.json"), "utf8");
    const listing = JSON.parse(text) as Record<string, Listing>;
    const hostvars = listing["_meta"]?.hostvars ?? {};
    const names = Object.values(listing).flatMap(({ hosts = [] }) => hosts);
    const listed = names.map((name): [string, object] => {
      const vars = hostvars[name] ?? {};
      const keys = {
        ssh_host: vars["ansible_host"] ?? name,
        ssh_port: vars["ansible_port"],
        ssh_user: vars["ansible_user"],
        ssh_key: vars["ansible_private_key_file"],
      };
      return [name, keys];
    });
    const expected = { files: cases[index], hosts: Object.fromEntries(listed) };
    expect(names).not.toEqual([]);
    expect({ ...expected, hosts: byName(importFrom(folder).hosts) }).toEqual(expected);
    expect({ ...expected, hosts: byName(importAnsible(text).hosts) }).toEqual(expected);
  }
}

describeUnless(NEEDS_PYTHON)("as ansible-inventory --list reads it", () => {
  it("on varied files", () => {
    compareWithListing([
      {
        "inventory/hosts": `gpu:
  hosts:
    gpu[01:05:2].example.com:
    db.example.com:2222:
    rack[a:b]-[8:10]:2200: &login {ansible_user: ops}
    "[2001:db8::1]:2201":
    2001:db8::2:
    y: {<<: *login, ansible_port: 2202}
one: {hosts: single, children: other}
other: {hosts: {y: {ansible_host: 203.0.113.2}}, vars: {ansible_user: a, ansible_user: b}}
one-more: {hosts: {db.example.com:2223: }}
`,
      },
      {
        "inventory/hosts": `; comment
203.0.113.[1:2]:2200 ansible_private_key_file="/keys/a #1" note='a: b' # comment
n[:1] ansible_user=o\\ ps#comment
[g] # comment
h[y:B]
[g:vars]
ansible_user = "quoted" # comment
ansible_port=2201 # comment
ansible_private_key_file=/keys/a ;b
[ungrouped:vars]
ansible_host=203.0.113.7
`,
      },
      {
        "inventory/10-static.ini": "[gpu]\na\nb ansible_port=2201\n",
        "inventory/more/20.yml": "gpu: {hosts: {b: {ansible_port: 2202}, c: }}\n",
        "inventory/old.bak": "skipped\n",
        "inventory/README.md": "# Hosts\n",
        "inventory/group_vars/gpu/2.json": '{"ansible_user": "second"}',
        "inventory/group_vars/gpu/1/deep": "{ansible_user: first, ansible_port: 2203}",
        "inventory/group_vars/gpu/3.txt": "ansible_user: skipped",
        "inventory/group_vars/gpu/.hidden.yml": "ansible_host: skipped",
        "inventory/group_vars/all.yml": "---\n# empty\n",
        "inventory/host_vars/a.yml": "ansible_host: 203.0.113.1",
        "inventory/host_vars/a.yaml": "ansible_user: skipped",
        "host_vars/c": "ansible_host: 203.0.113.3",
      },
    ]);
  });

  it("on generated groups, priorities and vars files", async () => {
    const HOSTS = ["h1", "h2", "h3"];
    const GROUPS = ["d", "B", "c", "a"];
    const keys = fc.subarray(["ansible_host", "ansible_user", "ansible_private_key_file"], {
      maxLength: 2,
    });
    const group = fc.record({
      keys,
      hosts: fc.subarray(HOSTS),
      hostKeys: fc.subarray(["ansible_host"]),
      children: fc.subarray(GROUPS),
      priority: fc.constantFrom(undefined, undefined, 0, 5),
    });
    const varsFile = fc.record({
      keys,
      base: fc.constantFrom("inventory/", ""),
      name: fc.constantFrom("all", "all", "ungrouped", ...GROUPS, "h1"),
      end: fc.constantFrom("", ".yml", ".yaml", ".json", "/b.yml", "/a.json"),
    });
    const inventory = fc.record({
      isIni: fc.boolean(),
      groups: fc.array(group, { minLength: 4, maxLength: 4 }),
      files: fc.uniqueArray(varsFile, {
        maxLength: 4,
        // A file and a folder cannot have one name.
        selector: ({ base, name, end }) => `${base}${name}${end.replace(/\/.*/, "")}`,
      }),
    });
    // Every value says where it is from.
    const varsOf = (names: readonly string[], source: string) =>
      Object.fromEntries(names.map((name) => [name, `from-${source.replace(/\W/g, "-")}`]));
    const pairs = (vars: object) => Object.entries(vars).map((pair) => pair.join("="));

    const seed = Number(process.env["SEED"] ?? 1);
    const numRuns = Number(process.env["CASES"] ?? 20);
    const cases = (await fc.sample(inventory, { seed, numRuns })).map(
      ({ isIni, groups, files }) => {
        const bodies = groups.map((each, index) => {
          const name = GROUPS[index] ?? "";
          const vars = varsOf(each.keys, name);
          const priority = each.priority;
          return {
            name,
            vars: priority === undefined ? vars : { ...vars, ansible_group_priority: priority },
            hosts: each.hosts.map((host) => [host, varsOf(each.hostKeys, name + host)] as const),
            children: each.children.filter((child) => GROUPS.indexOf(child) > index),
          };
        });
        const ini = bodies.flatMap(({ name, vars, hosts, children }) => [
          `[${name}]`,
          ...hosts.map(([host, own]) => [host, ...pairs(own)].join(" ")),
          `[${name}:vars]`,
          ...pairs(vars),
          `[${name}:children]`,
          ...children,
        ]);
        const yaml = bodies.map(({ name, vars, hosts, children }) => {
          const below = Object.fromEntries(children.map((child) => [child, null]));
          return stringify({ [name]: { vars, hosts: Object.fromEntries(hosts), children: below } });
        });
        const varsFiles = files.map(({ base, name, end, keys: names }): [string, string] => {
          const path = `${base}${name === "h1" ? "host" : "group"}_vars/${name}${end}`;
          return [path, JSON.stringify(varsOf(names, path))];
        });
        const text = isIni ? ["h1", ...ini].join("\n") : ["all: {hosts: h1}", ...yaml].join("\n");
        return { "inventory/hosts": text, ...Object.fromEntries(varsFiles) };
      },
    );
    compareWithListing(cases);
  });
});

itUnless(NEEDS_PYTHON)("has the login that Ansible passes to ssh", () => {
  const folder = folderWith({
    // Stands in for ssh, and records what ssh makes of its arguments.
    ssh: '#!/bin/sh\nssh -F /dev/null -G "$@" > "FOLDER/$(for last; do :; done; eval $last).out"\n',
    "inventory/hosts": `all:
  vars: {ansible_user: ops, domain: example.com, net: {gate: 203.0.113.9}}
  hosts:
    both:
      {ansible_host: a.test, ansible_ssh_host: b.test, ansible_port: 1, ansible_ssh_port: 2,
       ansible_ssh_user: old, ansible_private_key_file: /keys/a, ansible_ssh_private_key_file: /keys/b}
    args:
      ansible_ssh_common_args: -o Port=2201 -o User=late -oIdentityFile=/keys/c
      ansible_ssh_extra_args: -p 2202 -J admin@{{ net.gate }}:2200
    first:
      ansible_port: 2203
      ansible_ssh_args: -o "Port 2204"
    filled.rack:
      ansible_host: "{{ inventory_hostname_short }}.{{ domain }}"
      ansible_ssh_common_args: -o ProxyJump=ops@{{ hostvars['both'].ansible_host }}
`,
  });
  chmodSync(join(folder, "ssh"), 0o700);
  const task = ["-m", "raw", "-a", "echo {{ inventory_hostname }}"];
  const program = ["-e", `ansible_ssh_executable=${folder}/ssh`];
  python(["-m", "ansible", "adhoc", "all", "-i", "inventory/hosts", ...task, ...program], folder);
  const passed = ["both", "args", "first", "filled.rack"].map((name) => ({
    name,
    ...loginIn(readFileSync(join(folder, `${name}.out`), "utf8")),
  }));
  expect(importFrom(folder).hosts).toEqual(passed);
});

it("names whatever it leaves out", () => {
  const vault = "$ANSIBLE_VAULT;1.1;AES256";
  const folder = folderWith({
    "ansible.cfg": "[defaults]\nremote_user = ops\n",
    "inventory/hosts": `a ansible_port="{{ base + 1 }}" ansible_ssh_extra_args="-o ForwardAgent=yes"
b ansible_connection=docker ansible_host="{{ ansible_host }}"
`,
    "inventory/more/aws_ec2.yml": "plugin: amazon.aws.aws_ec2\n",
    "inventory/group_vars/all/vault.yml": `${vault}\n6162\n`,
    "inventory/host_vars/a.yml": `ansible_user: !vault |\n  ${vault}\n  6162\n`,
    "inventory/host_vars/a.json": "{}",
  });
  const { hosts, ignored } = importFrom(folder);
  expect(hosts).toEqual([
    { name: "a", ssh_host: "a" },
    { name: "b", ssh_host: "b" },
  ]);
  expect(ignored.map((text) => text.replaceAll(`${folder}/`, "")).sort()).toEqual([
    "ansible_host (a template)",
    "ansible_port (a template)",
    "ansible_user (encrypted with Ansible Vault)",
    "forwardagent (ansible_ssh_extra_args)",
    "inventory/group_vars/all/vault.yml (encrypted with Ansible Vault)",
    "inventory/host_vars/a.json (Ansible reads only inventory/host_vars/a.yml)",
    "inventory/more/aws_ec2.yml (it is the configuration of a plugin; import the output of ansible-inventory --list)",
    "remote_user (ansible.cfg)",
    "the connection of b (docker)",
  ]);
});

it("logs in at a jump host without a user as the local user", () => {
  const folder = folderWith({ hosts: "a ansible_ssh_common_args='-J gate.example'\n" });
  const [host] = importFile(join(folder, "hosts")).hosts;
  expect(host?.ssh_jump).toBe(`${userInfo().username}@gate.example`);
});

it("does not make a host its own jump host", () => {
  const { hosts, ignored } = importAnsible("hub\na\n[all:vars]\nansible_ssh_common_args=-J hub\n");
  expect(hosts.map(({ ssh_jump }) => ssh_jump)).toEqual([undefined, "hub"]);
  expect(ignored).toEqual(["the jump host of hub (ansible_ssh_common_args)"]);
});

it("names variables in YAML that are not a mapping", () => {
  const text = "g:\n  vars: [ansible_user: ops]\n  hosts:\n    a: ansible_port=2201\n    b:\n";
  expect(importAnsible(text).ignored).toEqual([
    "the variables of a (not a mapping)",
    "the variables of g (not a mapping)",
  ]);
});

it.each<[Files, string]>([
  [{ hosts: "a\n", "host_vars/a.yml": "a: [\n" }, "host_vars/a.yml: "],
  [{ hosts: "all:\n  hosts: [\n" }, "at line 3"],
  [{ hosts: "[a:children]\nb\n[b:children]\na\n" }, 'the group "a" contains itself'],
  [{ hosts: "h[1:999][1:999]\n" }, "has too many hosts"],
  [{ hosts: "h[1-3]\n" }, "has an invalid range"],
  [{ hosts: "a ansible_password=two words\n" }, 'inventory: "a ansible_password=…"'],
  [{ hosts: "[g:vars]\nansible_password: word\n" }, 'inventory: "ansible_password: …"'],
  [{ hosts: "#!/usr/bin/env python3\n" }, "it is a script"],
])("refuses %j", (files, message) => {
  expect(() => importFile(join(folderWith(files), "hosts"))).toThrow(message);
});

it("fleet import takes a folder", async () => {
  const folder = folderWith({
    "a/hosts": "[gpu]\ngpu1\n",
    "a/group_vars/all.yml": "ansible_user: ubuntu\n",
    "a/host_vars/gpu1.yml": "ansible_host: 203.0.113.5\n",
  });
  for (const source of ["a", "a/hosts"])
    expect(
      JSON.parse((await fleet(["import", source, "--json"], "", folder)).stdout),
    ).toMatchObject({
      hosts: [{ name: "gpu1", ssh_host: "203.0.113.5", ssh_user: "ubuntu" }],
      ignored: [],
    });
});
