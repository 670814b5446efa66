/**
 * The plan and the releases of a fixed inventory. A new release digest restarts a daemon, so an upgrade that changes one
 * needs a reason.
 */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { planJson } from "../../../cli/plan/json";
import { renderActivate, type RenderOptions } from "../../../components/host/render";
import { loadInventory } from "../../../hosts/inventory";
import { type PlanOptions } from "../../../hosts/plan/planFleet";
import { type FleetPlan } from "../../../hosts/plan/types";
import { expectGolden } from "./golden";

const FILE = join(__dirname, "..", "..", "hosts", "fixtures", "example.yaml");
const pretty = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;

function planOf(options: PlanOptions = {}): FleetPlan {
  const { plan } = loadInventory(readFileSync(FILE, "utf8"), "example.yaml", options);
  if (!plan) throw new Error("no plan");
  return plan;
}

/** Release digests of all deployed hosts. */
function digestsOf(plan: FleetPlan, options: Partial<RenderOptions> = {}): Record<string, string> {
  return Object.fromEntries(
    [...plan.hosts.values()].flatMap((host) =>
      host.action === "deploy"
        ? [
            [
              host.name,
              renderActivate(host, { inventory: null, clusterToken: null, ...options }).digest,
            ],
          ]
        : [],
    ),
  );
}

it("the plan stays the same", () => {
  expectGolden("plan.json", pretty(planJson(planOf())));
});

it("the releases stay the same", () => {
  const forwarded = planOf({ tailnet: true, paths: { inboundPort: 8779 } });
  const releases = {
    plain: digestsOf(planOf()),
    "with a cluster token": digestsOf(planOf(), {
      clusterToken: { digest: "0".repeat(32), required: true },
    }),
    "with path forwarders": digestsOf(forwarded),
  };
  expectGolden("releases.json", pretty(releases));
});
