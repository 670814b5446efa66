import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { policyDecision } from "../../../../../components/features/tailnet/run/policy";
import { type TailnetSurvey } from "../../../../../components/features/tailnet/survey";
import { type TailnetSettings } from "../../../../../components/fleet/settings/features/tailnet";
import { NO_TAILNET_STATE } from "../../../../../components/fleet/state/tailnet";
import { type FleetPlan, type HostPlan } from "../../../../../hosts/plan/types";
import { fleetOf, OPTIONS } from "../plan";

const LIVE = `{"grants": []}`;
const SURVEY: TailnetSurvey = {
  policy: { value: LIVE },
  devices: { value: [] },
  keys: { value: true },
  goneKeys: { value: [] },
  dns: null,
};

/** h1 at one provider; g1 at another, optionally with an invalid inventory entry. */
function fleet(isWrong: boolean): FleetPlan {
  const plan = fleetOf({ h1: { provider: "hetzner" }, g1: { provider: "vast" } });
  if (!isWrong) return plan;
  const refused: HostPlan = {
    name: "g1",
    action: "refused",
    leaving: false,
    reason: "",
    provider: "vast",
    number: null,
    connection: null,
  };
  return { ...plan, hosts: new Map([...plan.hosts, ["g1", refused]]) };
}

async function decided(
  isWrong: boolean,
  tags: readonly string[],
  hasRun = true,
  base: string | null = null,
) {
  const { manage, existing } = { manage: true, existing: "adopt" } as const;
  const settings = { policy: { ...OPTIONS, manage, base, existing }, classes: {} };
  const decision = await policyDecision(
    {
      settings: settings as unknown as TailnetSettings,
      plan: fleet(isWrong),
      previous: { ...NO_TAILNET_STATE, policy: hasRun ? { foreign: "f", base: null } : null },
      deviceTags: { g1: tags },
    },
    SURVEY,
    null,
  );
  return decision?.kind === "held" ? decision.why : decision?.kind;
}

describe("the policy of a fleet with a refused host", () => {
  it("is not written when its device would lose a tag that no other host has", async () => {
    expect(await decided(true, ["tag:vast-nodes"])).toBe(
      "the inventory has errors at g1, and no other host has their tags: the tailnet's policy is left unchanged until the file is corrected",
    );
  });

  it.each([
    ["nobody is refused", false, ["tag:vast-nodes"], true],
    ["others have its tags", true, ["tag:hetzner-nodes"], true],
    ["it has not joined", true, [], true],
    ["nothing of ours is there", true, ["tag:vast-nodes"], false],
  ])("is written when %s", async (_, isWrong, tags, hasRun) => {
    expect(await decided(isWrong, tags, hasRun)).toBe("write");
  });
});

describe("a base policy of the team's own", () => {
  const folder = mkdtempSync(join(tmpdir(), "policy-"));
  afterAll(() => rmSync(folder, { recursive: true }));
  const given = (name: string, bytes: Buffer): string => {
    writeFileSync(join(folder, name), bytes);
    return join(folder, name);
  };

  it("is read as UTF-8, with or without a byte order mark, and written unchanged", async () => {
    const text = `{"grants": [], // für alle\n}`;
    const [plain, mark] = [Buffer.from(text), Buffer.from(`\uFEFF${text}`)];
    expect(await decided(false, [], false, given("plain", plain))).toBe("write");
    expect(await decided(false, [], false, given("mark", mark))).toBe("write");
    for (const bytes of [Buffer.from(text, "latin1"), Buffer.from(`\uFEFF${text}`, "utf16le")]) {
      const path = given("other", bytes);
      expect(await decided(false, [], false, path)).toBe(
        `${path} is not UTF-8 text; the tailnet's policy is left unchanged`,
      );
    }
  });
});

describe("the policy of a fleet with a skipped host", () => {
  async function written(skipKind: HostPlan["skipKind"], tags = ["tag:vast-nodes"]) {
    const plan = fleet(skipKind !== undefined);
    const idle = { ...plan.hosts.get("g1"), action: "skip", skipKind } as HostPlan;
    const hosts = skipKind === undefined ? plan.hosts : new Map([...plan.hosts, ["g1", idle]]);
    const policy = { ...OPTIONS, manage: true, base: null, existing: "adopt" };
    const settings = { policy, classes: {} } as unknown as TailnetSettings;
    const context = { settings, plan: { ...plan, hosts }, previous: NO_TAILNET_STATE };
    const decision = await policyDecision({ ...context, deviceTags: { g1: tags } }, SURVEY, null);
    return decision?.kind === "write" ? decision.text : "";
  }

  it("is the same as with the host deployed", async () => {
    expect(await written("inactive")).toContain("tag:vast-nodes");
    expect(await written("inactive")).toBe(await written(undefined));
  });

  it("loses the tag of a host that is gone, and gets none for one that never joined", async () => {
    expect(await written("gone")).not.toContain("tag:vast-nodes");
    expect(await written("inactive", [])).not.toContain("tag:vast-nodes");
    expect(await written("inactive", ["tag:admin"])).not.toContain("tag:admin");
  });
});
