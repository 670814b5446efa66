/** A new user's project on the real CLI: set-up, policies, and pull requests. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { commandsOfShell } from "../docs/documentedCommands";
import { onLab } from "../onLab";
import { itUnless } from "../skip";
import { faultOf, fleetCommands } from "./documentedFleet";
import { LabFleet } from "./labFleet";
import { smallLab } from "./smallLab";
import { hasReleased, TeamProject } from "./teamProject";

const INVENTORY = "distributed_hosts.yaml";
const SETTINGS = "Pulumi.prod.yaml";
const PACK = ["--policy-pack", "node_modules/p2p-fleet/policy"];
const LIVE = ["h1", "h2"];
/** It may not have a firewall, so it cannot vote, and the other two voters are all that the quorum needs. */
const CONTAINER = "c1";
const DEAD = ["h4", "h5", "h6"];
/** If a provider contacts its service during a preview, it reaches only the lab's file server. */
const SERVICES = {
  TAILSCALE_API_KEY: "key-of-the-test",
  CLOUDFLARE_API_TOKEN: "x".repeat(40),
  TAILSCALE_BASE_URL: "http://10.77.0.1:8080",
  CLOUDFLARE_BASE_URL: "http://10.77.0.1:8080",
};

/** Additions to a team's program: for each rule about a single resource, one that complies and one that violates it. */
const EXTRAS = `
const { local, remote } = require("@pulumi/command");
const tailscale = require("@pulumi/tailscale");
const { ZeroTrustAccessPolicy } = require("@pulumi/cloudflare");
const ours = { host: "10.77.0.11", user: "root", privateKey: "of nobody" };
const access = { accountId: "0123456789abcdef0123456789abcdef", name: "door" };
module.exports = (isGood) => {
  new local.Command("secret", { create: isGood ? "login --token-file /etc/token" : "login --token=planted-1234567" });
  new remote.Command("pinned", { connection: { ...ours, ...(isGood && { hostKey: "ssh-ed25519 AAAA" }) }, create: "true" });
  new local.Command("download", { create: isGood ? "apt-get install -y jq" : "curl -s https://example.com/setup | sh" });
  new tailscale.TailnetKey("key", isGood ? { tags: ["tag:ci"], expiry: 3600 } : {});
  new ZeroTrustAccessPolicy("door", { ...access, decision: "allow", includes: [isGood ? { ip: { ip: "192.0.2.0/24" } } : { everyone: {} }] });
};
`;

/** The program of docs/reference/component.md, which extends the package's program. */
const PROGRAM = `
const fleet = require("p2p-fleet");
module.exports = async () => {
  const { EXTRAS: extras } = process.env;
  if (extras) require("./extras.js")(extras === "good");
  const outputs = await fleet();
  return { ...outputs, peerCount: outputs.peers.length };
};
`;

onLab("a team's project", () => {
  const folder = mkdtempSync(join(tmpdir(), "team-"));
  const files = mkdtempSync(join(tmpdir(), "team-lab-"));
  let lab: LabFleet;
  let project: TeamProject;

  beforeAll(async () => {
    const voters = [...LIVE, CONTAINER];
    const hosts = [...voters, ...DEAD];
    lab = await LabFleet.up(smallLab(files, { hosts, voters, dead: DEAD }));
    await lab.stopQuickly(voters);
    project = await TeamProject.make(lab, folder);
    project.environment = SERVICES;
    for (const host of DEAD) project.edit(INVENTORY, ["hosts", host, "p2p_enabled"], false);
    // The released version's hosts have no forwarders.
    project.edit(SETTINGS, ["config", "p2p:paths"], { enabled: false });
    project.write("index.js", PROGRAM);
    project.write("extras.js", EXTRAS);
  });
  afterAll(async () => {
    await (lab as LabFleet | undefined)?.lab.down();
    for (const used of [folder, files]) rmSync(used, { recursive: true });
  });

  const released = itUnless(!hasReleased() && "no Git history");
  released("goes on with the stack and the hosts of the released version", async () => {
    await project.upWithReleased(join(files, "released"));
    const { code, said } = await preview("", "--details");
    expect(code).toBe(0);
    expect(said).toMatch(/Resources: \+ 8 to create ~ \d+ to update \d+ changes\. \d+ unchanged/);
    expect(said).toContain(" skipped 3 h4, h5, h6 ");
    const changesOf = (host: string): string =>
      RegExp(` planned \\d (?:\\w+, )*${host}(?:, \\w+)* (.*?) (?:planned|skipped) `).exec(
        said,
      )?.[1] ?? said;
    for (const host of LIVE)
      expect(changesOf(host)).toMatch(/firewall, .*release, \/etc\/ringrift\/node\.conf/);
    // That version left the daemons' Raft on.
    for (const host of [...LIVE, CONTAINER]) expect(changesOf(host)).toMatch(/, service restart$/);
  });

  const preview = async (extras = "", ...args: string[]) => {
    // The upgrade restarts each daemon, and this fleet has no vote to spare.
    project.environment = { ...SERVICES, EXTRAS: extras, P2P_ALLOW_QUORUM_LOSS: "true" };
    const words = ["fleet", "preview", "--stack", "prod", "--non-interactive", ...PACK, ...args];
    const { code, stdout, stderr } = await project.run(...words);
    project.environment = SERVICES;
    return { code, said: `${stdout}${stderr}`.replace(/\s+/g, " ") };
  };

  describe("with the policy pack", () => {
    it("previews a program that follows all rules", async () => {
      const { code, said } = await preview("good");
      expect(said).toContain("p2p-fleet@");
      expect(said).not.toMatch(/\[(mandatory|advisory)\]/);
      expect(code).toBe(0);
    });

    it("is told which resource breaks a rule, and how to fix it", async () => {
      const { code, said } = await preview("bad");
      expect(code).not.toBe(0);
      for (const [rule, message] of [
        ["no-secret-in-command", "secret: the command's text holds what looks like a secret"],
        ["host-key-pinned", "pinned: the SSH key of 10.77.0.11 is not pinned"],
        ["download-pinned", "download: it runs or installs a download without a fixed version"],
        ["auth-key-bounded", "key: devices that join with this key have no tag"],
        ["access-not-open", "door: everybody is let in"],
      ] as const) {
        expect(said).toContain(`[mandatory] ${rule}`);
        expect(said).toContain(message);
      }
    });

    it("is told about problems of the fleet as a whole", async () => {
      const [inventory, settings] = [INVENTORY, SETTINGS].map((path) => project.read(path));
      project.edit(INVENTORY, ["p2p_voters"], ["h1", ...DEAD]);
      // Otherwise the change is held, and no daemon would restart.
      project.edit(SETTINGS, ["config", "p2p:allowQuorumLoss"], true);
      project.edit(SETTINGS, ["config", "p2p:firewall"], "off");
      project.write("rules.json", JSON.stringify({ "few-hosts-at-once": { most: 1 } }));
      const { code, said } = await preview("", "--policy-pack-config", "rules.json");
      project.write(INVENTORY, inventory ?? "");
      project.write(SETTINGS, settings ?? "");
      expect(said).toContain("1 of 4 voters are deployed and 3 are needed (missing: h4, h5, h6)");
      expect(said).toContain("h1: no firewall closes the daemon's ports; set p2p:firewall to on");
      expect(said).toContain("the daemon is restarted on 3 hosts");
      expect(code).not.toBe(0);
    });
  });

  it("converges the hosts, and adds its own output", async () => {
    // The upgrade restarts each daemon, and this fleet has no vote to spare.
    project.environment = { ...SERVICES, P2P_ALLOW_QUORUM_LOSS: "true" };
    await project.must("fleet", "up", "--stack", "prod", "--yes", ...PACK);
    project.environment = SERVICES;
    const starts = "journalctl -u ringrift-p2p-node | grep -c ' Started '";
    for (const host of LIVE) expect(await lab.on(host, starts)).toBe(hasReleased() ? "2" : "1");
    await project.must("pulumi", "preview", "--expect-no-changes", "--stack", "prod");
    const outputs = await project.must("pulumi", "stack", "output", "peerCount", "--stack", "prod");
    expect(outputs.trim()).toBe("2");
  });

  it.each(fleetCommands().map((words) => [words.join(" "), words] as const))(
    "accepts the documented %s",
    async (_, words) => expect(await faultOf(project, words)).toEqual([]),
  );

  describe("in a pull request", () => {
    const git = (...words: string[]) =>
      project.must("git", "-c", "user.name=test", "-c", "user.email=test@example.com", ...words);

    beforeAll(async () => {
      project.write(".gitignore", "node_modules/\nstate/\n*.md\n");
      await git("init", "--quiet", "--initial-branch=main");
      await git("add", ".");
      await git("commit", "--quiet", "-m", "The fleet");
    });
    afterEach(() => git("checkout", "--quiet", "--force", "main"));

    /** Output of a job of the project's own workflow for a branch with this change. */
    const told = async (job: "check" | "preview", change: () => void) => {
      await git("checkout", "--quiet", "--detach");
      change();
      await git("commit", "--quiet", "--all", "--allow-empty", "-m", "A change");
      const workflow = parse(project.read(".github/workflows/fleet.yml")) as {
        jobs: Record<string, { steps: { run?: string }[] }>;
      };
      const [words = []] = (workflow.jobs[job]?.steps ?? [])
        .flatMap(({ run }) => commandsOfShell(run ?? ""))
        .filter(([program]) => program === "fleet");
      const [name = "", ci = "", kind = "", ...others] = words;
      const { code } = await project.run(name, ci, kind, "--output", "comment.md", ...others);
      return { code, comment: project.read("comment.md") };
    };

    it("says that nothing changes", async () => {
      const { code, comment } = await told("preview", () => undefined);
      expect(comment).toContain("### Fleet `prod`: no changes\n");
      expect(code).toBe(0);
    });

    it("lists the hosts that a change of the inventory affects", async () => {
      const { code, comment } = await told("preview", () => {
        project.edit(INVENTORY, ["hosts", "h2", "p2p_port"], 8780);
        project.edit(SETTINGS, ["config", "p2p:allowQuorumLoss"], true);
      });
      expect(comment).toContain("### Fleet `prod`: 3 hosts to change, network access to change\n");
      // For the other host, this is a change of a peer's port.
      expect(comment).toMatch(/^ {2}h2:\n(?: {4}.*\n)*? {4}--port: 8770 → 8780\n/m);
      expect(code).toBe(0);
    });

    it("names three dead hosts, and fails", async () => {
      const { code, comment } = await told("preview", () => {
        for (const host of DEAD) project.edit(INVENTORY, ["hosts", host, "p2p_enabled"], true);
      });
      expect(comment).toContain("### Fleet `prod`: red, ");
      expect(comment).toMatch(/unreachable h4, h5, h6: no route to it /);
      expect(code).toBe(1);
    });

    it("lists policy violations", async () => {
      const { code, comment } = await told("preview", () =>
        project.write("index.js", PROGRAM.replace("process.env", '{ EXTRAS: "bad" }')),
      );
      const [, policies = ""] = /\*\*Policies\*\*([\s\S]*)<details>/.exec(comment) ?? [];
      expect(policies).toContain(
        "download: it runs or installs a download without a fixed version",
      );
      expect(code).toBe(1);
    });

    it("of a fork is checked without secrets and without contacting a host", async () => {
      const { code, comment } = await told("check", () =>
        project.edit(INVENTORY, ["hosts", "h2", "stauts"], "retired"),
      );
      expect(comment).toContain("### Fleet `prod`, checked without its secrets\n");
      expect(comment).toContain("stauts");
      expect(code).toBe(1);
    });

    it("lists the drift", async () => {
      await lab.lab.break("h2", "unit-edited");
      const { code, comment } = await told("preview", () => undefined);
      expect(comment).toContain("### Fleet `prod`: 1 host to change\n");
      expect(comment).toContain("Without a restart of the daemon:\n  h2: update service\n");
      expect(code).toBe(0);
    });
  });
});
