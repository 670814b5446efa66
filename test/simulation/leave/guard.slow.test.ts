/** When `pulumi destroy` is refused, and what an uninstall keeps for a host that trains. test/e2e/habits.test.ts has the real CLI. */

import { SUDO_REFUSED } from "../../../components/host/sudoPassword";
import { withoutWaiting } from "../stack";
import { Project } from "./project";

withoutWaiting();

let project: Project;
beforeEach(async () => void (project = await new Project().start()));
afterEach(() => project.world.close());

const isRefused = async () => (await project.run("destroy")).isFailed;
const installed = () =>
  [...project.things().keys()].flatMap((name) => /^software (.*)/.exec(name)?.[1] ?? []);

async function uninstall(variables = {}) {
  project.prod.settings["state"] = "absent";
  return project.run("up", {}, variables);
}

describe("pulumi destroy", () => {
  it("works on a stack that has never reached a host", async () => {
    for (const machine of project.world.machines) machine.isOn = false;
    await project.run("up");
    await uninstall();
    expect([await isRefused(), project.world.states.get("prod")?.size]).toEqual([false, 0]);
  });

  it("is refused after a first run that was killed", async () => {
    const { host } = project.machine("w2");
    const run = host.run.bind(host);
    host.run = async (...given) => {
      const answer = await run(...given);
      while (project.world.caller?.mayChange());
      return answer;
    };
    expect(await project.run("up", { killedAfter: 1000 })).toMatchObject({ wasKilled: true });
    expect([installed().includes("w2"), await isRefused()]).toEqual([true, true]);
  });

  it("is refused until the uninstall has reached every host", async () => {
    await project.run("up");
    await uninstall({ P2P_LIMIT: "c3" });
    expect(await isRefused()).toBe(true);
    project.machine("c4").isOn = false;
    await uninstall();
    expect([installed(), await isRefused()]).toEqual([["c4"], true]);
    project.prod.edit("c4", { status: "terminated" });
    await uninstall();
    expect(await isRefused()).toBe(false);
  });

  it("works by way of fleet destroy if all hosts are lost", async () => {
    await project.run("up");
    for (const machine of project.world.machines) {
      machine.isOn = false;
      project.prod.edit(machine.name, { status: "terminated" });
    }
    expect(await project.destroy(["--yes"])).toMatchObject({ code: 0 });
    expect([project.world.states.get("prod")?.size, project.world.cloudflare.tunnels]).toEqual([
      0,
      [],
    ]);
  });

  describe("with a Mac whose sudo needs a password", () => {
    beforeEach(async () => {
      await project.run("up");
      const { hosts } = project.prod;
      project.prod.edit("h1", { p2p_managed: "installer", supervisor: "launchd" });
      const logIn = hosts.run.bind(hosts);
      hosts.run = async (...given) => {
        const result = await logIn(...given);
        return result.ok ? { ...result, code: SUDO_REFUSED } : result;
      };
      await uninstall();
    });

    it("is refused until the Mac is uninstalled", async () => {
      expect([installed(), await isRefused()]).toEqual([["h1"], true]);
      project.machine("h1").rebuild();
      await uninstall();
      expect(await isRefused()).toBe(false);
    });

    it("does not stop fleet destroy, which says that the Mac stays", async () => {
      const { code, ending } = await project.destroy(["--yes"]);
      expect([code, ending]).toEqual([0, expect.stringContaining("whatever runs on h1")]);
    });
  });
});

describe("an uninstall while w2 trains", () => {
  let running: Map<string, string>;
  const lost = () => project.differencesFrom(running).filter((name) => name !== "policy");

  beforeEach(async () => {
    for (const name of ["h5", "h6"])
      project.world.addHost(project.prod, name, { provider: "vultr" });
    project.prod.voters = ["h1", "h5", "h6"];
    await project.run("up");
    running = project.things();
    project.machine("w2").faults.set("w2", "training");
  });

  it.each([0, 60])(
    "keeps the voters and the network, after a wait of %i s",
    async (drainSeconds) => {
      project.prod.settings["rollout"] = { drainSeconds };
      for (let run = 0; run < 2; run++) {
        const { outputs } = await uninstall();
        expect(lost()).toEqual(["device c3", "device c4", "software c3", "software c4"]);
        expect([outputs?.recap.light, await isRefused()]).toEqual(["yellow", true]);
      }
      const proxied = [...project.world.cloudflare.account.records.values()].map(
        (one) => one.proxied,
      );
      expect(new Set(proxied)).toEqual(new Set([true]));
      project.machine("w2").faults.clear();
      await uninstall();
      expect([installed(), await isRefused()]).toEqual([[], false]);
    },
  );

  it("keeps them too if only w2's agent sees the job", async () => {
    const { hosts } = project.prod;
    const { moreFacts } = hosts;
    hosts.moreFacts = (name, facts) => ({ ...moreFacts(name, facts), runningJobs: [] });
    await uninstall();
    expect(lost()).toEqual(["device c3", "device c4", "software c3", "software c4"]);
  });

  it("still revokes a retired host", async () => {
    project.machine("c4").isOn = false;
    project.prod.edit("c4", { status: "retired" });
    await uninstall();
    expect(lost().filter((name) => /^(tunnel|record|device) c4/.test(name))).toHaveLength(3);
  });
});
