/** Compares the import of an ssh_config with `ssh -G`, which connects nowhere. */

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { userInfo } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { importFile } from "../../../cli/shared/importers/importFile";
import { importSshConfig } from "../../../cli/shared/importers/sshConfig";
import { fleet } from "../inProcess";
import { root } from "../run";
import { type Files, loginIn, useFolders } from "./files";

const folderWith = useFolders();
const me = userInfo().username;

/** @returns the names of the hosts */
function compare(files: Files): string[] {
  const config = join(folderWith(files), "config");
  const { hosts } = importFile(config);
  const resolved = hosts.map(({ name }) => {
    const output = execFileSync("ssh", ["-F", config, "-T", "-G", name], { encoding: "utf8" });
    return { name, ...loginIn(output) };
  });
  const text = readFileSync(config, "utf8");
  expect({ text, hosts }).toEqual({ text, hosts: resolved });
  return hosts.map(({ name }) => name);
}

describe("as ssh -G resolves it", () => {
  it("reads the syntax: equals signs, quotes, comments, case and CRLF", () => {
    const config = `# hosts\r
HOST=a "b" # not-a-host\r
\thostname = "%h.Example.COM" # comment\r
  IdentityFile "/keys/my key"
host c
  IdentityFile /keys/with\\ blank
  User 'o#ps'
  Port=2200
Host Upper
Host v6
  HostName 2001:db8::1
`;
    expect(compare({ config })).toEqual(["a", "b", "c", "Upper", "v6"]);
  });

  it("follows Include with wildcards, also nested and within a section", () => {
    const names = compare({
      config: `Include FOLDER/conf.d/*.conf FOLDER/missing
Host a
  Include FOLDER/only-a
  Port 2201
Host *
  User last
`,
      "conf.d/2.conf": "Host b\n  Port 2\nHost c\n  Port 3\nInclude FOLDER/nested\n",
      "conf.d/1.conf": "Host b\n  Port 1\n",
      "conf.d/.hidden.conf": "Host hidden\n",
      nested: "User nested\n",
      "only-a": "User of-a\nHost b\n  HostName never\n",
    });
    expect(names).toEqual(["b", "c", "a"]);
  });

  it("evaluates Match, and reads the file again for `final`", () => {
    const config = `Host a b c
  HostName %h.example.com
Match host a.example.com,!b.* user ${me}
  Port 2201
Match originalhost d
  HostName 203.0.113.4
Match !localuser ${me}
  Port 1
Match final host c.*
  ProxyJump ops@203.0.113.9:2200
Host b.*
  User second-pass
`;
    expect(compare({ config })).toEqual(["a", "b", "c", "d"]);
  });

  it("on generated files", async () => {
    const pattern = fc.constantFrom(
      "a1",
      "a2",
      "b1",
      "B1",
      "a*",
      "?1",
      "a1?",
      "*",
      "!a2",
      "!b*",
      "*.test",
      "a1.test",
    );
    const list = fc.array(pattern, { minLength: 1, maxLength: 3 });
    const criterion = fc.oneof(
      fc
        .tuple(fc.constantFrom("host", "!host", "originalhost"), list)
        .map(([name, patterns]) => `${name} ${patterns.join(",")}`),
      fc.constantFrom("user u1", "!user u2", `localuser ${me}`, "final", "canonical"),
    );
    const line = fc.oneof(
      list.map((patterns) => `Host ${patterns.join(" ")}`),
      fc.array(criterion, { minLength: 1, maxLength: 2 }).map((all) => `Match ${all.join(" ")}`),
      fc.constantFrom("HostName %h.test", "HostName=203.0.113.1", "hostname A1.test", "Match all"),
      fc.constantFrom("User u1", "User u2", "Port 22", "Port 2201", "Port 2202"),
      fc.constantFrom("IdentityFile /keys/1", 'IdentityFile "/keys/2 b"'),
    );
    const lines = fc.array(line, { maxLength: 10, size: "max" }).map((all) => all.join("\n"));
    const seed = Number(process.env["SEED"] ?? 1);
    const numRuns = Number(process.env["CASES"] ?? 60);
    const samples = await fc.sample(fc.tuple(lines, lines, lines), { seed, numRuns });
    for (const [before, included, after] of samples) {
      const config = `${before}\nInclude FOLDER/included\n${after}\nHost a1 a2 b1\n`;
      expect(compare({ config, included })).toEqual(expect.arrayContaining(["a1", "a2", "b1"]));
    }
  });
});

describe("jump hosts", () => {
  const hub = "Host hub\n  HostName 203.0.113.9\n  User ops\n  Port 2200\n";
  it.each([
    ["ProxyJump hub", "hub"],
    ["ProxyJump ops@hub:2200", "hub"],
    ["ProxyJump admin@hub", "admin@203.0.113.9:2200"],
    ["ProxyJump ssh://admin@[2001:db8::9]:22", "admin@[2001:db8::9]:22"],
    ["ProxyJump gate.example", "local@gate.example"],
    ["ProxyJump %r@gate-%n", "local@gate-a"],
    ["ProxyCommand ssh -qW %h:%p -p22 hub", "ops@203.0.113.9:22"],
    ["ProxyCommand ssh hub nc %h %p", "hub"],
    ["ProxyJump none\n  ProxyCommand ssh -W %h:%p hub", undefined],
    ["ProxyCommand none\n  ProxyJump hub", undefined],
  ])("%s", (lines, jump) => {
    const { hosts, ignored } = importSshConfig(`Host a\n  ${lines}\n${hub}`, "local");
    expect({ jump: hosts[0]?.ssh_jump, ignored }).toEqual({ jump, ignored: [] });
  });
});

it("names a jump host that needs another", () => {
  const config = "Host a\n  ProxyJump b\nHost b\n  ProxyJump c\nHost c\n";
  expect(importSshConfig(config).ignored).toEqual(["the second jump host of a (b has one itself)"]);
});

it("expands the tokens of a key's path", () => {
  const config = "Host a\n  HostName a.test\n  User ops\n  IdentityFile %d/.ssh/%r@%h-%n%%\n";
  expect(importSshConfig(config).hosts[0]?.ssh_key).toBe("~/.ssh/ops@a.test-a%");
});

it("names whatever it leaves out", () => {
  const config = `Include /nonexistent/*.conf
Host a
  IdentityFile ~/.ssh/%C
  IdentityFile ~/.ssh/second
  Port 99999
  ProxyCommand ssh -i ~/.ssh/gate -W %h:%p ops@gate
Host rack-*
  CertificateFile ~/.ssh/cert
Match localnetwork 192.0.2.0/24
  User office
`;
  expect(importSshConfig(config).ignored).toEqual([
    "certificatefile",
    "host rack-* (a pattern that matches no named host)",
    "identityfile (all but the first of a host; if it needs another: change ssh_key)",
    "include /nonexistent/*.conf (no such file)",
    "match localnetwork",
    "the key for the jump host of a",
    "the key of a (an unknown token or variable)",
    expect.stringContaining("the keys of the ssh agent"),
    "the port of a (not a port number)",
  ]);
});

it("finds a relative Include in ~/.ssh, also in a file that has nothing else", async () => {
  const home = folderWith({ config: "Include hosts/*\n", ".ssh/hosts/a": "Host a\n  User ops\n" });
  const { stdout } = await fleet(["import", join(home, "config"), "--json"], "", root, {
    HOME: home,
  });
  expect(JSON.parse(stdout)).toMatchObject({ hosts: [{ name: "a", ssh_user: "ops" }] });
});

it.each([
  ["Host a\nInclude FOLDER/config\n", "includes itself"],
  ['Host a\n  User "ops\n', 'line 2 is no option of an ssh_config: "User …"'],
])("refuses %j", (config, message) => {
  expect(() => importFile(join(folderWith({ config }), "config"))).toThrow(message);
});

it.each([
  ["Host *\n IdentityFile ~/.ssh/personal", true],
  ["IdentityFile /key\n IdentitiesOnly no\nHost *\n IdentitiesOnly yes", true],
  ["IdentityFile /key\nHost *\n IdentitiesOnly yes", false],
  ["User ops", false],
])("says whether ssh would also offer the agent's keys with %j", (lines, offersMore) => {
  const remarks = offersMore ? [expect.stringMatching(/ssh agent.*remove its ssh_key/)] : [];
  expect(importSshConfig(`Host a\n ${lines}\n`).ignored).toEqual(remarks);
});
