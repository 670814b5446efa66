import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fleet as fleetIn } from "./inProcess";

/** Outside any project, so that no stack is taken. */
const fleet = (args: readonly string[], input = "") => fleetIn(args, input, tmpdir());

const CLEAN = `p2p_voters: [a-1, b-1, c-1]
hosts:
${["a-1", "b-1", "c-1"]
  .map(
    (name, index) => `  ${name}:
    ssh_host: 198.51.100.${index + 1}
    ssh_host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4${"fgh"[index]}
    ringrift_path: /opt/ringrift/ai-service
    status: ready
    role: ${index === 0 ? "coordinator" : "backbone"}
    p2p_enabled: true
`,
  )
  .join("")}`;
const BROKEN = `${CLEAN}  d-1:
    ssh_host: 198.51.100.4
    ssh_port: 22x
`;

describe("fleet check", () => {
  it("prints a summary and exits 0 for a clean file", async () => {
    expect(await fleet(["check", "-"], CLEAN)).toEqual({
      code: 0,
      stdout: "3 hosts: 3 deploy, 0 skip, 0 refused; 0 errors, 0 warnings, 0 info\n",
      stderr: "",
    });
  });

  it("prints file, line and column, errors first, and exits 1 for an error", async () => {
    expect(await fleet(["check", "-"], BROKEN)).toEqual({
      code: 1,
      stdout: `  error   -:26:15 hosts.d-1.ssh_port: expected an integer from 1 to 65535, got "22x" [invalid-value]
  warning -:24:3 hosts.d-1: p2p_enabled is not set, and readers of the file disagree about what that means; the host is skipped [p2p-enabled-missing]
          write p2p_enabled: true or p2p_enabled: false

4 hosts: 3 deploy, 0 skip, 1 refused; 1 error, 1 warning, 0 info
`,
      stderr: "",
    });
  });

  it("prints a finding that many hosts share once, with the hosts' names", async () => {
    const entries = [1, 2, 3].map(
      (n) => `  m-${n}: {ssh_host: ${n}.example, p2p_enabled: false, ssh_prot: 22}\n`,
    );
    const { stdout } = await fleet(["check", "-"], `${CLEAN}${entries.join("")}`);
    expect(stdout.split("\n").slice(0, 3)).toEqual([
      "  warning -:24:50 hosts.m-1.ssh_prot: unknown key; it is kept and not used [misspelt-key]",
      "          also m-2 m-3",
      '          Did you mean "ssh_port"?',
    ]);
  });

  it("prints the documented JSON", async () => {
    const { code, stdout } = await fleet(["check", "--json", "-"], BROKEN);
    expect(code).toBe(1);
    expect(JSON.parse(stdout)).toEqual({
      file: "-",
      findings: [
        {
          severity: "warning",
          code: "p2p-enabled-missing",
          path: "hosts.d-1",
          file: "-",
          line: 24,
          column: 3,
          message:
            "p2p_enabled is not set, and readers of the file disagree about what that means; the host is skipped",
          hint: "write p2p_enabled: true or p2p_enabled: false",
        },
        {
          severity: "error",
          code: "invalid-value",
          path: "hosts.d-1.ssh_port",
          file: "-",
          line: 26,
          column: 15,
          message: 'expected an integer from 1 to 65535, got "22x"',
          hint: null,
        },
      ],
      summary: { hosts: 4, deploy: 3, skip: 0, refused: 1, errors: 1, warnings: 1 },
    });
  });

  it("exits 1 with the line and column of a syntax error", async () => {
    const { code, stdout } = await fleet(["check", "-"], "hosts:\n  a: [1\n");
    expect(code).toBe(1);
    expect(stdout).toContain("-:2:1: the [ is not closed");
    expect(stdout).toContain("0 hosts: 0 deploy, 0 skip, 0 refused; ");
  });

  it.each([
    [["check", "nowhere.yaml"], "fleet: cannot read nowhere.yaml: no such file\n"],
    [["check", "."], "fleet: cannot read .: is a directory\n"],
    [
      ["check", "--jsn", "-"],
      "error: unknown option '--jsn'\n(Did you mean --json?)\n(--help shows the usage)\n",
    ],
    [
      ["chekc"],
      "error: unknown command 'chekc'\n(Did you mean check?)\n(--help shows the usage)\n",
    ],
    [["lab", "up", "--disk", "much"], "--disk: expected a positive integer, got much\n"],
  ])("exits 2 for wrong usage: %j", async (args, stderr) => {
    expect(await fleet(args)).toEqual({ code: 2, stdout: "", stderr });
  });

  it("does not parse a file over 5 MB", async () => {
    const directory = mkdtempSync(join(tmpdir(), "fleet-check-"));
    try {
      const file = join(directory, "big.yaml");
      writeFileSync(file, `hosts: {}\n${"# padding\n".repeat(600_000)}`);
      const { code, stdout } = await fleet(["check", file]);
      expect(code).toBe(1);
      expect(stdout).toContain(`${file}:1:1: the file has more than 5000000 bytes`);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });

  it("rejects a file that is not UTF-8 instead of replacing bytes", async () => {
    const directory = mkdtempSync(join(tmpdir(), "fleet-check-"));
    try {
      const file = join(directory, "latin1.yaml");
      writeFileSync(file, Buffer.from("hosts: {a: {note: caf\xe9}}\n", "latin1"));
      const stderr = `fleet: cannot read ${file}: is not UTF-8 text; save it as UTF-8\n`;
      expect(await fleet(["check", file])).toEqual({ code: 2, stdout: "", stderr });
    } finally {
      rmSync(directory, { recursive: true });
    }
  });

  it("stops reading an endless file", async () => {
    const { code, stdout } = await fleet(["check", "/dev/zero"]);
    expect(code).toBe(1);
    expect(stdout).toContain("/dev/zero:1:1: the file has more than 5000000 bytes");
  });

  it("has help with its exit codes", async () => {
    const { code, stdout } = await fleet(["check", "--help"]);
    expect(code).toBe(0);
    expect(stdout).toContain("Exit codes: 0 no errors, 1 errors, 2 wrong usage.");
  });
});

describe("fleet plan", () => {
  it("prints a table, voters and quorum, and exits 0", async () => {
    expect(await fleet(["plan", "-"], BROKEN)).toEqual({
      code: 0,
      stdout: `HOST  PROVIDER  ACTION   SUPERVISOR  TRANSPORT  LISTENS          VOTER  REASON
a-1   unknown   deploy   systemd     direct     all, firewalled  yes    status: ready
b-1   unknown   deploy   systemd     direct     all, firewalled  yes    status: ready
c-1   unknown   deploy   systemd     direct     all, firewalled  yes    status: ready
d-1   unknown   refused  -           -          -                -      ssh_port: expected an
                                                                        integer from 1 to 65535,
                                                                        got "22x"

voters       3 of 3 declared can vote, quorum 2, margin 1
  effective  a-1 b-1 c-1
coordinator  a-1
relays       none
entry        a-1 b-1 c-1
`,
      stderr: "1 error in -: npx fleet check - lists them\n",
    });
  });

  it("gives every host the same keys in JSON", async () => {
    const plan = JSON.parse((await fleet(["plan", "--json", "-"], BROKEN)).stdout) as {
      hosts: Record<string, Record<string, unknown>>;
    };
    const keys = Object.values(plan.hosts).map((host) => Object.keys(host).sort());
    expect(new Set(keys.map((list) => list.join()))).toHaveProperty("size", 1);
    expect(plan.hosts["d-1"]).toMatchObject({ action: "refused", supervisor: null, relay: false });
    expect(plan.hosts["a-1"]).toMatchObject({
      action: "deploy",
      supervisor: "systemd",
      transport: "direct",
      addresses: { tailscale: null, cloudflare: null, direct: "198.51.100.1" },
      peers: ["b-1", "c-1"],
      peerAddresses: ["198.51.100.2:8770", "198.51.100.3:8770"],
      voter: true,
      relay: false,
    });
  });

  it("exits 1 when there is no plan", async () => {
    const { code, stdout, stderr } = await fleet(["plan", "-"], "hosts: {}\n");
    expect({ code, stdout, stderr }).toEqual({
      code: 1,
      stdout: "",
      stderr: "-:1:8 hosts: `hosts` lists no host\n",
    });
  });

  it("fits in 100 columns with long names and long reasons", async () => {
    const long = "x".repeat(63);
    const { stdout } = await fleet(
      ["plan", "-"],
      `${CLEAN}  ${long}:\n    ssh_host: ${"y".repeat(300)}\n`,
    );
    expect(Math.max(...stdout.split("\n").map((line) => line.length))).toBeLessThanOrEqual(100);
  });
});
