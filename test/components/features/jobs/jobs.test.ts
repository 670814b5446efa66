import * as pulumi from "@pulumi/pulumi";
import { jobsFeature } from "../../../../components/features/jobs/feature";
import { planPlaceholder } from "../../../../components/features/rentals/placeholder";
import { readConfig } from "../../../../components/fleet/resources/config";
import { type RunStart } from "../../../../components/fleet/run/hooks";
import { loadInventory } from "../../../../hosts/inventory";

const INVENTORY = `p2p_voters: [vast-1]
hosts:
  vast-1: { ssh_host: 198.51.100.1, p2p_enabled: true, ringrift_path: /srv/r }
`;

it("gives secret variables to hosts of the inventory, and none to a start bundle", async () => {
  const { fleet, plan } = loadInventory(INVENTORY, "hosts.yaml");
  const host = plan?.hosts.get("vast-1");
  const placeholder = fleet && planPlaceholder(fleet, "vast", {}, {});
  if (host?.action !== "deploy" || typeof placeholder !== "object") throw new Error("no plan");
  const secretEnv = pulumi.secret(JSON.stringify({ A: "a", "vast-*": { B: "b" } }));
  const run = await jobsFeature({ config: { secretEnv }, plan } as RunStart);
  expect(run.part?.(host, undefined)?.secrets).toMatchObject([{ content: '{"A":"a","B":"b"}' }]);
  expect(run.part?.(placeholder, undefined)).toBeUndefined();
});

it("refuses an encrypted value in p2p:env without showing it", () => {
  pulumi.runtime.setAllConfig({ "p2p:env": JSON.stringify({ A: ["planted"] }) }, ["p2p:env"]);
  expect(() => readConfig()).toThrow(/^p2p:env: has an encrypted value, [^"]*p2p:secretEnv$/);
});
