import { limitsSettings } from "../../../../../components/fleet/settings/features/limits";
import { EMPTY_PART } from "../../../../../components/host/hostPart";
import { renderActivate } from "../../../../../components/host/render";
import { renderSupport } from "../../../../../components/host/renderService";
import { readSource } from "../../../../../components/host/sources";
import { type Limits } from "../../../../../components/host/spec";
import { unenforced } from "../../../../../components/host/unitLimits";
import { planOf } from "../../../host/plans";

const read = (value: unknown) => limitsSettings.limits.safeParse(value);

describe("p2p:limits", () => {
  it.each([
    ["48G", "48G"],
    ["512 MiB", "512M"],
    ["2gb", "2G"],
    ["1.5G", "1610612736"],
    [67108864, "67108864"],
    ["90%", "90%"],
  ])("reads the memory %j", (memory, wanted) => {
    expect(read({ memory }).data).toEqual({ memory: wanted, processes: null });
  });

  it.each([48, "0%", "101%", "-1G", "1K", "lots", "1G\nUser=root", true, ["1G"]])(
    "refuses the memory %j",
    (memory) => {
      expect(read({ memory }).error?.issues).toMatchObject([
        { path: ["memory"], message: expect.stringContaining("such as 48G") },
      ]);
    },
  );

  it("takes a number of processes in which a daemon can run", () => {
    expect(read({ processes: "4096" }).data?.processes).toBe(4096);
    for (const processes of [0, 15, 99.5, "many"]) expect(read({ processes }).success).toBe(false);
  });

  const release = (supervisor: "systemd" | "supervisord" | "own", limits?: Limits) =>
    renderActivate(planOf({ supervisor }), {
      inventory: null,
      clusterToken: null,
      parts: limits ? [{ ...EMPTY_PART, limits }] : [],
    });
  const LIMITS = { memory: "90%", processes: 100 };

  it("goes into the unit's service section", () => {
    expect(release("systemd", LIMITS).release.service).toMatch(
      /\[Service\][^[]*\nMemoryMax=90%\nMemorySwapMax=0\nTasksMax=100\n/,
    );
  });

  it("restarts no daemon where there are none, or none can be enforced", () => {
    const none = read(undefined).data;
    expect(none).toEqual({ memory: null, processes: null });
    expect(release("systemd", none).digest).toBe(release("systemd").digest);
    expect(release("supervisord", LIMITS).digest).toBe(release("supervisord").digest);
    expect(release("own", LIMITS).digest).toBe(release("own").digest);
  });

  it("names the hosts that cannot enforce them, and why", () => {
    const host = (init: "systemd" | "none", ...enforces: string[]) => ({
      init,
      upkeep: { changes: [], enforces },
    });
    const seen = new Map([
      ["h1", host("systemd", "memory", "processes")],
      ["h2", host("systemd", "processes")],
      ["c1", host("none")],
      ["c2", host("none")],
      ["dead", undefined],
    ]);
    expect([...unenforced(LIMITS, seen)]).toEqual([
      [expect.stringMatching(/\(memory\) is not enforced: .*cgroup/), ["h2"]],
      [expect.stringMatching(/\(memory, processes\) is not enforced: supervisord/), ["c1", "c2"]],
    ]);
    expect([...unenforced({ memory: null, processes: 100 }, seen).values()]).toEqual([
      ["c1", "c2"],
    ]);
  });
});

describe("the out-of-memory killer", () => {
  const unit = (name: string) =>
    renderSupport(
      "systemd",
      {
        name,
        argv: ["/bin/true"],
        environment: {},
        user: "root",
        tools: [],
        files: [],
        secrets: {},
        ready: null,
        readySeconds: 1,
        cutsOff: false,
      },
      EMPTY_PART,
    ).service;

  it("spares the forwarder and tailscaled only, as the agent expects", () => {
    const names = ["forwarder", "tailscaled", "relay"];
    expect(names.map((name) => unit(name).includes("\nOOMScoreAdjust=-900\n"))).toEqual([
      true,
      true,
      false,
    ]);
    const agent = readSource("payload/agent/services/oom.py");
    expect(agent).toContain("PROTECTED = -900\n");
    expect(agent).toContain('SERVICES = ("forwarder", "tailscaled")\n');
  });
});
