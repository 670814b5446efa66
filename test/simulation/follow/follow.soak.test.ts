/** Follows the screens after those faults of `fleet lab break` that simulated hosts cannot show. */

import { stripVTControlCharacters } from "node:util";
import { shellWord } from "../../../hosts/shellWord";
import { until } from "../../../lab/fleet/until";
import { requireFault } from "../../../lab/hosts/faults";
import { type LabFleet } from "../../e2e/labFleet";
import { withSharedLab } from "../../e2e/sharedLab";
import { expectHelp, type Scenario, type Screen, withConsent, type World } from "./follower";
import { LAB_FAULTS } from "./scenarios/labFaults";
import { firstStep } from "./screen";

/** This worker's login is not root. */
const WORKER = "h4";
const UNIT = "/etc/systemd/system/ringrift-p2p-node.service";
const PATIENCE_MILLISECONDS = 300_000;

class LabWorld implements World {
  readonly pinned = undefined;

  constructor(private readonly fleet: LabFleet) {}

  async type(words: readonly string[]): Promise<Screen> {
    const { argv, cwd, env } = this.fleet.invocation(withConsent(words));
    const line = `stty cols 100; ${argv.map(shellWord).join(" ")}`;
    const { code, stdout } = await this.fleet.lab.exec(["script", "-qec", line, "/dev/null"], {
      cwd,
      env: { ...env, NO_COLOR: "1", PULUMI_STACK: "lab" },
    });
    // A line of progress is overwritten by what follows its carriage return.
    const text = stripVTControlCharacters(stdout)
      .replaceAll("\r\n", "\n")
      .replace(/[^\n]*\r/g, "");
    return { code: code ?? 1, text };
  }

  async fingerprint(): Promise<string> {
    return JSON.stringify([await this.fleet.startedAt(WORKER), await this.unit()]);
  }

  async ailments(): Promise<string[]> {
    const { code, stdout } = await this.fleet.lab.ssh(WORKER, "sudo -n id -u", { timeout: 60_000 });
    return Object.entries({
      "its daemon is down": (await this.fleet.startedAt(WORKER)) === null,
      "no login there becomes root": code !== 0 || !stdout.endsWith("0\n"),
      "its daemon would not be restarted": (await this.unit()).includes("Restart=no"),
    }).flatMap(([ailment, applies]) => (applies ? `${WORKER}: ${ailment}` : []));
  }

  /** No job runs on this lab, and it has only one commit. */
  takeHarms(): string[] {
    return [];
  }

  private async unit(): Promise<string> {
    return (await this.fleet.lab.inside(WORKER, ["cat", UNIT])).stdout;
  }
}

const faults = Object.entries(LAB_FAULTS).flatMap(([name, entry]) =>
  "onLab" in entry ? [[requireFault(name), entry.onLab] as const] : [],
);

withSharedLab("following the screen", { hosts: ["h1", WORKER], voters: ["h1"] }, (fleet) => {
  let healthy: string;

  const daemonAnswers = () =>
    until(async () => (await fleet().startedAt(WORKER)) !== null, PATIENCE_MILLISECONDS, 1_000);
  const restarts = async () => {
    const words = ["systemctl", "show", "--value", "-p", "NRestarts", "ringrift-p2p-node"];
    return Number((await fleet().lab.inside(WORKER, words)).stdout);
  };

  beforeAll(async () => {
    // The first command makes the stack's file.
    await fleet().pulumi("stack", "ls");
    // The hosts share this machine's disk and memory, whose use is no fault of theirs.
    fleet().configure("p2p:env", {
      RINGRIFT_P2P_DISK_WARNING_THRESHOLD: "85",
      RINGRIFT_P2P_MIN_MEMORY_GB: "0",
    });
    await fleet().mustUp();
    await fleet().leadership(["h1", WORKER]);
    healthy = (await new LabWorld(fleet()).type(["status"])).text;
    expect(firstStep(healthy)).toBeUndefined();
  });
  afterEach(() => fleet().lab.heal(WORKER));

  it.each(faults)("%s", async (fault, { cause, asked, noSymptom }) => {
    const remedy = () => fleet().lab.heal(WORKER);
    const scenario: Scenario<World> = {
      title: fault,
      ...(cause && { cause }),
      ...(asked && { first: asked, byHand: { asked, remedy } }),
      ...(noSymptom && { asksNothing: true }),
    };
    expect(await daemonAnswers()).toBe(true);
    const before = await restarts();
    await fleet().lab.break(WORKER, fault);
    if (fault === "daemon-missing-module")
      await until(async () => (await restarts()) > before + 2, PATIENCE_MILLISECONDS, 1_000);
    else await daemonAnswers();
    await expectHelp(new LabWorld(fleet()), scenario, ["status"], healthy);
  });
});
