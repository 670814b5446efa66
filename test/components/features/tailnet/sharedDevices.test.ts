import { sharedDeviceWarnings } from "../../../../components/features/tailnet/sharedDevices";
import { type Facts } from "../../../../components/host/facts";

const joined = (nodeId: string | null, backend = "Running") =>
  ({ tailnet: { nodeId, backend } }) as Facts;

it("names hosts that share one device in the tailnet, and no others", () => {
  const hosts = {
    h1: joined("n1"),
    h6: joined("n6"),
    h7: joined("n6"),
    away: undefined,
    out: joined("n1", "NeedsLogin"),
    a: joined(null),
    b: joined(null),
  };
  const warnings = sharedDeviceWarnings(new Map(Object.entries(hosts)));
  expect(warnings).toHaveLength(1);
  expect(warnings[0]).toMatch(/^tailnet: h6, h7 share one device/);
});
