import { planPlaceholder } from "../../../../components/features/rentals/placeholder";
import { loadInventory } from "../../../../hosts/inventory";

const FILE = `p2p_voters: [h1]
hosts:
  h1: {ssh_host: 192.0.2.7, status: ready, p2p_enabled: true, ringrift_path: ~/ringrift/ai-service}
  vast-1: {ssh_host: 203.0.113.7, ringrift_path: /workspace/r/ai-service, status: ready, p2p_enabled: true}
`;
const { fleet } = loadInventory(FILE, "f.yaml");
if (!fleet) throw new Error("no fleet");
const plan = (given: Record<string, unknown>) => planPlaceholder(fleet, "vast", given, {});

describe("planPlaceholder", () => {
  it("plans an unknown container like its siblings, with the values of the settings", () => {
    expect(plan({})).toMatchObject({
      name: "vast-not-yet-named",
      provider: "vast",
      voter: false,
      peers: ["h1"],
      aiServicePath: "/workspace/r/ai-service",
    });
    expect(plan({ ringrift_path: "/own/ai-service" })).toMatchObject({
      aiServicePath: "/own/ai-service",
    });
  });

  it.each([
    [{ ssh_port: "22x" }, 'ssh_port: expected an integer from 1 to 65535, got "22x"'],
    [
      { ringrift_pth: "/w" },
      'ringrift_pth: unknown key; it is kept and not used (Did you mean "ringrift_path"?)',
    ],
  ])("reports invalid keys: %j", (given, mistake) => {
    expect(plan(given)).toBe(mistake);
  });
});
