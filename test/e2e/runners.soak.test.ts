import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { silent } from "../../lab/fleet/progress";
import { ensurePulumi } from "../../lab/fleet/pulumiCli";
import { rootFromOutside } from "../../lab/hosts/boot";
import { eventually } from "../eventually";
import { onLab } from "../onLab";
import { type LabFleet } from "./labFleet";
import { CANARY, ended, HOSTS, RunnersLab, VOTER } from "./runnersLab";

const RUNNERS = ["program", "plugin"] as const;

/** Ends the SSH session in which `activate` runs, once the daemon is starting. */
const CUT = `until [ -e /srv/starting ]; do sleep 0.1; done
for status in $(grep -l '^Name:.sshd' /proc/[0-9]*/status); do
  if grep -qa '^sshd[a-z-]*: [a-z]*@' \${status%status}cmdline; then kill -KILL $(echo $status | cut -d/ -f3); fi
done; rm /srv/slow`;

// The tests share one lab, in this order.
onLab("commands as steps", () => {
  const lab = new RunnersLab();
  let fleet: LabFleet;

  beforeAll(async () => {
    await lab.boot();
    fleet = lab.fleet;
    await fleet.mustUp();
  });
  afterAll(() => lab.down());

  const versions = () => Promise.all(HOSTS.map((host) => lab.running(host)));

  describe.each(RUNNERS)("with the %s", (runner) => {
    beforeAll(() => fleet.configure("p2p:commandRunner", runner));

    it("rolls a bad commit back, and shows the failure in the canary's row", async () => {
      const before = await versions();
      lab.select("broken");
      const result = await lab.up("--details");
      expect(result).toEqual(
        ended(1, /Command \(c\d-activate\):\n\s+error: activate: .*cannot start/s),
      );
      expect(result.said).toMatch(/c\d-activate \*\*updating failed/);
      expect(result.said).toMatch(/Fleet: red.*held +2 c\d, h1\n\s+canary c\d failed/s);
      expect(await versions()).toEqual(before);
    });

    it("ships a new commit, where a lost session fails one host and drops nothing from the state", async () => {
      const urns = async () => (await lab.commands()).map(({ urn }) => urn).sort();
      const before = await urns();
      fleet.configure("p2p:policy", { workers: { maxFailed: 1 } });
      lab.select(runner);
      await lab.slowDown(CANARY);
      const [result] = await Promise.all([lab.up("--details"), lab.sh(CANARY, CUT)]);
      fleet.configure("p2p:policy", undefined);
      expect(result).toEqual(
        ended(runner === "plugin" ? 1 : 0, /Command \(c1-activate\):\n\s+error: /),
      );
      expect(result.said).toMatch(/failed +1 c1\n.*did not finish.*changed +2 c2, h1\n/s);
      expect(await urns()).toEqual(before);
      // The host finishes by itself.
      await eventually(async () => (await lab.running(CANARY)) === runner || undefined, 600);
      expect(await versions()).toEqual(HOSTS.map(() => runner));
    });
  });

  it("skips hosts outside --target, also a voter that the quorum would hold", async () => {
    const started = await fleet.startTimes([VOTER, CANARY]);
    fleet.configure("p2p:commandRunner", undefined);
    fleet.configure("p2p:allowQuorumLoss", undefined);
    fleet.configure("p2p:env", { TRIAL: "target" });
    const target = ["--target", "**c2-*"];
    const skipped = /limited +2 c1, h1\n\s+skipped: left out by --target or --exclude/;
    const { stdout } = await fleet.command("preview", "--stack", "lab", ...target);
    expect(stdout).toMatch(skipped);
    expect(stdout).toMatch(/^Plan: 1 host to change\.\nRestarts:\n {2}c2: /m);
    const result = await lab.up(...target);
    expect(result).toEqual(ended(0, skipped));
    expect(result.said).toMatch(/Fleet: green.*changed +1 c2\n/s);
    expect(await fleet.startTimes([VOTER, CANARY])).toEqual(started);
  });

  it("says after Ctrl-C which host is still finishing, and what to run next", async () => {
    fleet.configure("p2p:allowQuorumLoss", true);
    lab.select("first");
    await lab.slowDown(CANARY);
    const starting = `${rootFromOutside(fleet.lab, CANARY)}/srv/starting`;
    const script = `#!/bin/sh
[ $1 != up ] || (until [ -e ${starting} ]; do sleep 0.1; done; kill -INT $PPID) &
exec ${await ensurePulumi(silent)} "$@"
`;
    fleet.environment = { FLEET_PULUMI: join(lab.folder, "pulumi") };
    writeFileSync(join(lab.folder, "pulumi"), script, { mode: 0o755 });
    const { code, said } = await lab.up();
    fleet.environment = {};
    await lab.sh(CANARY, "rm /srv/slow");
    const words =
      "Interrupted while these hosts were still finishing, which they do by themselves: c1 (activate).\n";
    const next = "Next:\n  1. To do the rest:\n       npx fleet up --stack lab\n";
    expect(code).not.toBe(0);
    expect(said.split(words)).toHaveLength(2);
    expect(said.slice(-(words + next).length)).toBe(words + next);
    expect(await lab.up()).toEqual(ended(0, "Fleet: green"));
  });
});
