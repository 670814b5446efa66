/**
 * Puts each fault of the lab on a Linux leader, and on a leading Mac whose sudo needs a password. Status has to give
 * both the state, the problem and the kind of step that the table has.
 */

import { type FleetStatus } from "../../cli/shared/health/fleetStatus";
import { until } from "../../lab/fleet/until";
import { type FaultName, requireFault } from "../../lab/hosts/faults";
import { effectOf, firstStep, inOneLine, nextBlock } from "../simulation/follow/screen";
import { withSharedLab } from "./sharedLab";

const [LEADER, WORKER] = ["h1", "h2"];
const PATIENCE_MILLISECONDS = 180_000;

interface Verdict {
  readonly state: string;
  /** The first problem has these words. @default there is no problem */
  readonly problem?: RegExp;
  /** What the first step's command does. @default there is no step */
  readonly step?: "looks" | "changes" | "logs in";
}

type Entry = (Verdict & { readonly notOnMac?: string }) | { readonly notCompared: string };

const NO_SYMPTOM: Verdict = { state: "HEALTHY" };
const GONE: Verdict = { state: "UNREACHABLE", problem: /UNREACHABLE/, step: "logs in" };

const TABLE: Readonly<Record<FaultName, Entry>> = {
  "daemon-killed": NO_SYMPTOM,
  "daemon-missing-module": {
    state: "CRASHED",
    problem: /No module named 'psutil'/,
    step: "changes",
  },
  "unit-edited": {
    state: "HEALTHY",
    step: "changes",
    notOnMac: "The fault edits a unit or a supervisord program, and a Mac has neither.",
  },
  "port-taken": {
    state: "BLOCKED",
    problem: /another program on the daemon's port/,
    step: "changes",
  },
  "disk-full": { state: "HEALTHY", problem: /the disk at \/ is full/, step: "looks" },
  "stalled-sshd": { ...GONE, problem: /never speaks SSH/ },
  "wrong-user": { state: "DEGRADED", problem: /login as the user "ubuntu"/, step: "logs in" },
  "login-waits": { state: "DEGRADED", problem: /terms of use/, step: "logs in" },
  "login-talks": NO_SYMPTOM,
  "one-session": NO_SYMPTOM,
  "slow-link": NO_SYMPTOM,
  "index-down": NO_SYMPTOM,
  cut: GONE,
  off: GONE,
  "sudo-password": { notCompared: "It is what tells the two apart, and is no fault of a Mac." },
  "new-address": { notCompared: "It needs a host behind NAT, which this lab's leader is not." },
};

for (const isMac of [false, true])
  withSharedLab(
    isMac ? "a leading Mac whose sudo needs a password" : "a Linux leader",
    { hosts: [LEADER, WORKER], voters: [LEADER], paths: true, ...(isMac && { mac: LEADER }) },
    (fleet) => {
      const status = async (...words: string[]) =>
        (await fleet().command("status", "--stack", "lab", "--seconds", "20", ...words)).stdout;

      /** Reads the verdict on the leader from the screen, as an operator does. */
      async function verdict() {
        const screen = await status();
        const step = firstStep(screen);
        const logsIn = /fleet ssh/.test(nextBlock(screen).join());
        return {
          state: new RegExp(`^${LEADER} .*? ([A-Z]{4,}|NOT [A-Z]+)\\b`, "m").exec(screen)?.[1],
          problem: inOneLine(/^- .*(\n {2}.*)*/m.exec(screen)?.[0] ?? ""),
          step: step && (step.commands[0] ? effectOf(step.commands[0]) : logsIn && "logs in"),
        };
      }

      /** Gives a fault the time to show, or to pass. */
      async function expectVerdict({ state, problem = /^$/, step }: Verdict): Promise<void> {
        let found = await verdict();
        const fits = () =>
          found.state === state && problem.test(found.problem) && found.step === step;
        await until(
          async () => fits() || ((found = await verdict()), fits()),
          PATIENCE_MILLISECONDS,
          1000,
        );
        expect(found).toEqual({ state, problem: expect.stringMatching(problem) as string, step });
      }

      beforeAll(async () => {
        // The hosts share this machine's memory, whose size is no fault of theirs.
        fleet().configure("p2p:env", { RINGRIFT_P2P_MIN_MEMORY_GB: "0" });
        fleet().edit(["hosts", LEADER, "role"], "coordinator");
        await fleet().mustUp();
        if (isMac) await fleet().lab.break(LEADER, "sudo-password");
        await expectVerdict(NO_SYMPTOM);
      });

      it("is probed with root only if it is no Mac", async () => {
        const { hosts } = JSON.parse(await status("--json")) as FleetStatus;
        expect(hosts.find(({ host }) => host === LEADER)?.needsPassword ?? false).toBe(isMac);
      });

      const rows = Object.entries(TABLE).flatMap(([name, entry]) => {
        if ("notCompared" in entry || (isMac && entry.notOnMac)) return [];
        return [[requireFault(name), entry] as const];
      });

      it.each(rows)("%s", async (fault, expected) => {
        await fleet().lab.break(LEADER, fault);
        try {
          await expectVerdict(expected);
        } finally {
          await fleet().lab.heal(LEADER, fault);
        }
        await expectVerdict(NO_SYMPTOM);
      });
    },
  );
