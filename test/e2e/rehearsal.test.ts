/** `fleet lab rehearse` on the stand-in, which has the behaviours of the team's daemon and loop that the round depends on. */

import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { COPIER } from "../../components/features/copies/part";
import { VENV_PYTHON } from "../../components/host/names";
import { Lab } from "../../lab/fleet/lab";
import { inCheckout } from "../../lab/fleet/onHosts";
import { until } from "../../lab/fleet/until";
import { survivesCleanUp } from "../../lab/rehearsal/cleanUp";
import { LEADER, observe, STANDBY, TRAINER } from "../../lab/rehearsal/hosts";
import { judgeProviders } from "../../lab/rehearsal/providers";
import { configOf } from "../../lab/rehearsal/rounds";
import { askAsStranger } from "../../lab/rehearsal/strangers";
import { root } from "../cli/run";
import { onLab } from "../onLab";
import { LAST, rehearse, ROUND, STRANGERS } from "./rehearse";

const ID = "rehtest";

function on(host: string, script: string): Promise<string | null> {
  const lab = Lab.attach(ID);
  return inCheckout(lab, lab.machine(host), script);
}

onLab("the rehearsal", () => {
  afterAll(() => Lab.find(ID)?.down());

  it("goes round, and no program calls a provider although the hosts have keys", async () => {
    const { code, stderr, states } = await rehearse(ID, "--keep", "--fill-disk");
    expect(code === 0 ? "" : stderr).toBe("");
    expect(states).toEqual([...ROUND, STRANGERS, "clean-up", LAST].map((link) => [link, "ok"]));
  });

  it("finishes a slow copy of games, while the daemons kill by name", async () => {
    const hosts = [LEADER, TRAINER];
    // Each rsync waits until the daemon has killed a younger process that has the word.
    const slow = `#!/bin/bash\n(exec -a selfplay sleep 100) && exit 1\nexec /usr/bin/rsync "$@"`;
    for (const host of hosts)
      await on(host, `cd /usr/local/bin; echo '${slow}' > rsync; chmod +x rsync`);
    const file = "data/selfplay/gumbel.jsonl";
    await on(TRAINER, `echo games > ${file}; touch -d '1 minute ago' ${file}`);
    await on(LEADER, `echo ${file} > wanted`);
    const result = await on(
      LEADER,
      `${VENV_PYTHON} -IB ${COPIER} collect --only ${TRAINER} < wanted; true`,
    );
    for (const host of hosts) await on(host, "rm /usr/local/bin/rsync");
    expect(JSON.parse(result ?? "")).toMatchObject({ files: 1, problems: [] });
  });

  it("would have noticed a clean-up without the data guard", async () => {
    await on(STANDBY, "rm /opt/ringrift-p2p/venv/lib/*/site-packages/p2p_fleet_data_guard.pth");
    expect(await survivesCleanUp(Lab.attach(ID), 97, 180)).toEqual({
      state: "failed",
      text: `the clean-up at 97 % has deleted the data folder of ${STANDBY}`,
    });
  });

  it("would have noticed a call to a provider", async () => {
    const lab = Lab.attach(ID);
    const host = lab.machines.find(({ name }) => name !== LEADER)?.name ?? "";
    await lab.inside(host, ["/usr/local/bin/vastai", "create", "instance", "1"]);
    expect(judgeProviders(await observe(lab, configOf(false)))).toMatchObject({
      state: "failed",
      text: expect.stringContaining(`${host}: vastai create instance 1`) as unknown,
    });
  });

  it("notices a data server that runs without the port guard", async () => {
    const lab = Lab.attach(ID);
    const serve = "setsid -f /usr/bin/python3 -ES scripts/aria2_data_sync.py serve --port 8100";
    await inCheckout(lab, lab.machine(LEADER), `${serve} < /dev/null > /dev/null 2>&1`);
    const fails = async () => (await askAsStranger(lab)).text.includes("port 8100 of hub-1");
    expect(await until(fails, 60_000, 1000)).toBe(true);
  });

  describe("on a new lab", () => {
    beforeEach(() => Lab.find(ID)?.down());

    it("bridges what a known fault stops, and goes on to the workers", async () => {
      const checkout = mkdtempSync(join(tmpdir(), "faulty-"));
      cpSync(join(root, "lab/daemon"), checkout, { recursive: true });
      const folder = join(checkout, "scripts/p2p/work_executors");
      mkdirSync(folder);
      // These lines are the sign of wrong-file, for which the loop's evaluations are withheld.
      writeFileSync(
        join(folder, "gauntlet_executor.py"),
        "no_model_path\nreturn False\nlogger.info\n",
      );
      const { code, states } = await rehearse(ID, "--checkout", checkout).finally(() =>
        rmSync(checkout, { recursive: true }),
      );
      const stateOf = (link: string) => (/evaluation|promotion/.test(link) ? "bridged" : "ok");
      expect([code, states]).toEqual([
        1,
        [...ROUND, STRANGERS, LAST].map((link) => [link, stateOf(link)]),
      ]);
    });
  });
});
