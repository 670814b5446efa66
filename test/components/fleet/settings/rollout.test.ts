import { readSettings } from "../../../../components/fleet/settings/fleetSettings";
import { operatorName } from "../../../../components/fleet/settings/operator";

function read(values: Record<string, unknown>) {
  const get = (name: string) => (name in values ? JSON.stringify(values[name]) : undefined);
  const { settings, mistakes } = readSettings({ names: Object.keys(values), get });
  return { ...settings.rollout, mistakes };
}

describe("p2p:rollout", () => {
  afterEach(() => delete process.env["P2P_END_JOBS"]);
  afterEach(() => delete process.env["P2P_WAIT_FOR_JOBS"]);

  it("soaks for a minute, and neither waits for jobs nor ends them", () => {
    expect(read({})).toEqual({
      soakSeconds: 60,
      drainSeconds: 0,
      checkSeconds: 90,
      endJobs: false,
      extraSoakSeconds: 45,
      canaryCommand: null,
      canaryCommandSeconds: 120,
      skipChecks: false,
      mistakes: [],
    });
  });

  it("extends only a soak that the team has not set, and only within the command's time", () => {
    expect(read({ rollout: { soakSeconds: 60 } })).toMatchObject({ extraSoakSeconds: 0 });
    expect(read({ rollout: { drainSeconds: 5 } })).toMatchObject({ extraSoakSeconds: 45 });
    expect(read({ healthSeconds: 700 })).toMatchObject({ extraSoakSeconds: 20, mistakes: [] });
  });

  it("refuses a canary command that needs a shell, or more time than a host allows", () => {
    expect(read({ rollout: { canaryCommand: "a && b" } }).mistakes).toEqual([
      expect.stringContaining("canaryCommand: expected a command without shell syntax"),
    ]);
    expect(read({ rollout: { soakSeconds: 600, canaryCommand: "true" } }).mistakes).toEqual([
      "p2p:rollout.canaryCommandSeconds: expected at most 60 with p2p:healthSeconds 120 and a soak of 600 s, got 120",
    ]);
  });

  it("waits a day for jobs if this run is asked to", () => {
    process.env["P2P_WAIT_FOR_JOBS"] = "true";
    expect(read({ rollout: { drainSeconds: 60 } }).drainSeconds).toBe(86_400);
  });

  it("takes endJobs from the environment, and keeps the rest", () => {
    process.env["P2P_END_JOBS"] = "true";
    expect(read({ rollout: { soakSeconds: "0" } })).toMatchObject({
      soakSeconds: 0,
      endJobs: true,
    });
    process.env["P2P_END_JOBS"] = "please";
    expect(read({}).mistakes).toEqual([
      'p2p:rollout.endJobs (P2P_END_JOBS): expected true or false, got "please"',
    ]);
  });

  it("refuses a soak that does not fit into a command", () => {
    expect(read({ healthSeconds: 800 }).mistakes).toEqual([]);
    expect(read({ healthSeconds: 400, rollout: { soakSeconds: 500 } }).mistakes).toEqual([
      "p2p:rollout.soakSeconds: expected at most 380 with p2p:healthSeconds 400, got 500",
    ]);
    expect(read({ rollout: { drainSeconds: -1 } }).mistakes).toHaveLength(1);
  });
});

describe("the operator", () => {
  it("is CI's actor, else git's user", () => {
    const git = {
      PATH: process.env["PATH"],
      GIT_CONFIG_COUNT: "1",
      GIT_CONFIG_KEY_0: "user.name",
      GIT_CONFIG_VALUE_0: "Ada Example",
    };
    expect(operatorName({ ...git, GITHUB_ACTOR: "octo" })).toBe("octo");
    expect(operatorName(git)).toBe("Ada Example");
  });
});
