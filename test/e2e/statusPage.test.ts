/** Reads the status page of a lab with a crashed, a hung and a full host in Chromium, and takes the steps for two of them. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../lab/fleet/until";
import { CHROMIUM, measurePage } from "../cli/browser";
import { firstStep, inOneLine } from "../simulation/follow/screen";
import { itUnless } from "../skip";
import { withSharedLab } from "./sharedLab";

const [FULL, CRASHED, HUNG] = ["h1", "h2", "h3"];
const HOSTS = [FULL, CRASHED, HUNG];
const LOCKED = "sqlite3.OperationalError: database is locked";
const MAIN_PID = "$(systemctl show -p MainPID --value ringrift-p2p-node)";

interface Reading {
  readonly tone: string;
  readonly problems: readonly string[];
  readonly rows: readonly string[];
  readonly leaderCard: string;
}

/** `innerText` has only what is shown, so nothing counts that a fold hides. */
const READ = `({ document }) => {
  const texts = (selector) => [...document.querySelectorAll(selector)].map((one) => one.innerText.replace(/\\s+/g, " "));
  return {
    tone: document.querySelector("h1").className,
    problems: texts(".problems > li"),
    rows: texts("tr.below"),
    leaderCard: texts(".cards section")[0],
  };
}`;

withSharedLab("the status page", { hosts: HOSTS, voters: [FULL], paths: true }, (fleet) => {
  const asRoot = async (host: string, script: string): Promise<string> => {
    const inCheckout = `cd ${fleet().lab.machine(host).checkout}; ${script}`;
    return (await fleet().lab.inside(host, ["sh", "-ec", inCheckout])).stdout;
  };
  const run = async (...words: string[]): Promise<string> =>
    (await fleet().command(...words, "--stack", "lab")).stdout;

  beforeAll(async () => {
    // The hosts share this machine's memory, whose size is no fault of theirs.
    fleet().configure("p2p:env", { RINGRIFT_P2P_MIN_MEMORY_GB: "0" });
    fleet().edit(["hosts", FULL, "role"], "coordinator");
    const complaint = `import sys; print("2030-01-01 00:00:00,000 ERROR ${LOCKED}", file=sys.stderr, flush=True)`;
    await asRoot(HUNG, `sed -i '/^if __name__/i ${complaint}' scripts/p2p_orchestrator.py`);
    await fleet().mustUp();
    await fleet().leadership(HOSTS);
    await fleet().lab.break(CRASHED, "daemon-missing-module");
    await asRoot(HUNG, `kill -STOP ${MAIN_PID}`);
    await asRoot(
      FULL,
      `mkdir -p models data/standby; fallocate -l 32M data/standby/filler
       set -- $(df -B1 --output=size,avail . | tail -n 1); fallocate -l $(($2 - $1 * 85 / 1000)) models/filler`,
    );
  });

  itUnless(!CHROMIUM && "there is no Chromium")("names each cause with its step", async () => {
    const file = join(fleet().invocation([]).cwd ?? "", "page.html");
    // The fault kills the daemon, so the cause is SIGKILL until its next start has failed.
    const shows = async () => /No module named/.test(await run("status", "--html", file));
    expect(await until(shows, 120_000, 1000)).toBe(true);
    const [page] = measurePage<Reading>(readFileSync(file, "utf8"), "light", [1280], READ);
    const matching = (pattern: RegExp) => expect.stringMatching(pattern) as string;
    expect({ ...page, problems: page?.problems.toSorted() }).toEqual({
      tone: "ill",
      problems: [
        matching(/^h1 \(the leader\): disk 91 % full; .* the daemon deletes .* fleet why .*h1/),
        matching(/^h2: CRASHED .*No module named 'psutil'.* fleet up .*--limit h2/),
        matching(new RegExp(`^h3: NOT ANSWERING .*${LOCKED}.* fleet restart .*h3`)),
      ],
      rows: expect.arrayContaining([matching(new RegExp(LOCKED))]) as string[],
      leaderCard: matching(/h1 .*Standby: none, so the leader's data has one copy/),
    });
  });

  it("has the full disk in the JSON, and fleet why names what fills it", async () => {
    expect(JSON.parse(await run("status", "--json"))).toMatchObject({
      problems: [{ kind: "disk-deletes", host: FULL }],
    });
    const why = await run("why", FULL);
    expect(inOneLine(why)).toMatch(
      / largest [\d.]+ MiB and \d+ files? in \S+\/ai-service\/models /,
    );
    expect(inOneLine(why)).toMatch(/ our stores .*32\.0 MiB and \d+ files? in \S+\/data\/standby /);
    expect(firstStep(why)?.text).not.toContain("fleet why");
    await asRoot(FULL, "rm models/filler");
  });

  it("has a step that starts a daemon whose unit is masked", async () => {
    await fleet().lab.heal(CRASHED);
    await asRoot(
      HUNG,
      `kill -CONT ${MAIN_PID}; systemctl mask --runtime --now ringrift-p2p-node || true`,
    );
    await asRoot(
      HUNG,
      "ln -sf /dev/null /etc/systemd/system/ringrift-p2p-node.service; systemctl daemon-reload",
    );
    const [words = []] = firstStep(await run("why", HUNG))?.commands ?? [];
    expect(words).toEqual(["up", "--stack", "lab", "--keep-release", "--limit", HUNG]);
    await fleet().command(...words, "--yes");
    expect(await run("why", HUNG)).toMatch(/^h3: HEALTHY/);
  });
});
