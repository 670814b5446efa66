/** `fleet lab rehearse` on the stand-in, which has the behaviours of the team's daemon and loop that the round depends on. */

import { Lab } from "../../lab/fleet/lab";
import { machineFacts, whyNoLab } from "../../lab/fleet/machineCheck";
import { LEADER, observe } from "../../lab/rehearsal/hosts";
import { LINKS } from "../../lab/rehearsal/links";
import { judgeProviders } from "../../lab/rehearsal/providers";
import { type Rehearsal } from "../../lab/rehearsal/report";
import { configOf } from "../../lab/rehearsal/rounds";
import { fleetAsync, root } from "../cli/run";
import { isSoak } from "./soak";

const ID = "rehtest";
const ROUND = LINKS.map(({ name }) => name);
const [OPTIONS, EXPECTED] = isSoak
  ? [
      ["--rounds", "2", "--long-training", "--lose-leader"],
      [...ROUND, ...ROUND, "loss of the leader"],
    ]
  : [[], ROUND];

const why = whyNoLab(machineFacts());
const title = why === null ? "the rehearsal" : `the rehearsal (skipped here: ${why})`;

(why === null ? describe : describe.skip)(title, () => {
  afterAll(() => Lab.find(ID)?.down());

  it("goes round, and no program calls a provider although the hosts have keys", async () => {
    const words = ["lab", "rehearse", "--id", ID, "--keep", "--json", ...OPTIONS];
    const { code, stdout, stderr } = await fleetAsync(words, root, process.env);
    expect(code === 0 ? "" : stderr).toBe("");
    const { links } = JSON.parse(stdout) as Rehearsal;
    expect(links.map(({ link, state }) => [link, state])).toEqual(
      [...EXPECTED, "no call to a provider"].map((link) => [link, "ok"]),
    );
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
});
