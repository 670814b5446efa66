/** The tutorial after its first chapter, and docs/start/production.md, with the installed package. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Check } from "../../cli/doctor/check";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { installPackage } from "../package/installed";
import { type LabFleet } from "./labFleet";
import { linesOf, type Reader } from "./reader";
import { TailnetLab } from "./tailnetLab";
import { chapter, HUBS, RENTED, Tutorial } from "./tutorial";

const MINUTES = 60_000;
jest.setTimeout(30 * MINUTES);

onLab("the tutorial", () => {
  const installation = mkdtempSync(join(tmpdir(), "installed-"));
  const hosts = [...HUBS, RENTED];
  const tutorial = new Tutorial(hosts, true);
  let fleet: LabFleet;
  let reader: Reader;

  const expectNoChanges = () => reader.paste("npx fleet preview --expect-no-changes");

  beforeAll(async () => {
    installPackage(installation);
    await tutorial.start(installation);
    ({ fleet, reader } = tutorial);
    await reader.paste(...chapter(1).slice(0, 5));
    expect(await fleet.leadership(HUBS)).toEqual({ leaders: ["hub-1"], granted: true });
  });
  afterAll(async () => {
    await tutorial.down();
    rmSync(installation, { recursive: true });
  });

  it("adds the tailnet", async () => {
    tutorial.useTailnet();
    reader.configure(["p2p:rollout"], { soakSeconds: 2 });
    await reader.paste(...chapter(2));
    expect(Object.keys(await new TailnetLab(fleet).devices()).sort()).toEqual(HUBS);
  });

  it("adds a rented container", async () => {
    const ssh_host = fleet.lab.machine(RENTED).address;
    const list = [{ id: 4711003, actual_status: "running", ssh_host, ssh_port: 22 }];
    writeFileSync(join(reader.home, "vast.json"), JSON.stringify(list));
    reader.replacements["sync vast"] = "sync vast --from ~/vast.json";
    const [sync = "", up = "", ...more] = chapter(3);
    expect(more).toEqual([]);
    await reader.paste(sync);
    const restart = `the leader hub-1 last, so that its queue gives work to ${RENTED}`;
    expect(await reader.paste("npx fleet preview")).toContain(`up restarts ${restart}`);
    expect(await reader.paste(up)).toContain(`up has restarted ${restart}`);
    // It needs no GPU, and only the container may claim it.
    const job = JSON.stringify({ work_type: "tournament", config: { target_node: RENTED } });
    const queue = (path: string) => fleet.on("hub-1", `curl -sf 127.0.0.1:8770/work/${path}`);
    await queue(`add -H 'content-type: application/json' -d '${job}'`);
    const isServed = async () => /"attempts": [1-9]/.test(await queue("history"));
    expect(await until(isServed, 5 * MINUTES, 2_000)).toBe(true);
    await expectNoChanges();
    expect(await fleet.leadership(hosts)).toEqual({ leaders: ["hub-1"], granted: true });
  });

  it("adds monitors, which report to the dead man's switch", async () => {
    const receiver = await tutorial.useMonitors();
    try {
      await reader.paste(...chapter(4));
      expect(await until(() => receiver.told("/watchdog").length > 0, 10 * MINUTES)).toBe(true);
    } finally {
      receiver.stop();
    }
  });

  it("ships a branch and takes it back, with one command each", async () => {
    const second = tutorial.commit("second", "trial");
    reader.replacements["BRANCH"] = "trial";
    // The reader's --yes answers the first question, and this the second.
    reader.replacements["fleet rollback"] = "fleet rollback --write";
    expect([chapter(5).length, chapter(6).length]).toEqual([1, 1]);
    await reader.paste(...chapter(5));
    expect(await tutorial.commitsOnHosts()).toEqual(hosts.map(() => second));
    await reader.paste(...chapter(6));
    expect(await tutorial.commitsOnHosts()).toEqual(hosts.map(() => tutorial.firstCommit));
    await expectNoChanges();
  });

  it(
    "leads on to production, where the doctor misses nothing",
    async () => {
      const step = (number: number) => linesOf("docs/start/production.md", `${number}.`);
      const [doctor = ""] = step(5);
      const lacking = async () => {
        const { checks } = JSON.parse((await reader.run(`${doctor} --json`)).stdout) as {
          checks: Check[];
        };
        return checks.flatMap(({ name, status }) => (status === "failed" ? [name] : []));
      };
      expect(await lacking()).toEqual(["network", "repair", "timer", "failover"]);

      tutorial.useCloudflare();
      await reader.paste(...step(1));
      await expectNoChanges();
      await reader.paste(...step(2));

      // This machine's systemd is not the lab's, so one pass stands in for the timer.
      reader.replacements["sudo systemctl enable --now fleet-repair.timer"] = "npx fleet repair";
      await reader.paste(...[3, 4].flatMap(step));
      expect(await lacking()).toEqual([]);
      await reader.paste(doctor);
      expect(await fleet.leadership(hosts)).toEqual({ leaders: ["hub-1"], granted: true });
    },
    90 * MINUTES,
  );
});
