/** The stack settings with which a lab's work goes round: RingRift's defaults, at a faster pace. */

import { RINGRIFT_COPIES } from "../../components/ringrift/copies";
import { LOOP_NAME } from "../../components/ringrift/loop";
import { loadInventory } from "../../hosts/inventory";
import { isAlive, type Machine } from "../hosts/machine";

const COPY_SECONDS = 5;

/** The first container that the program deploys, and that has a GPU for games and training. */
export function trainingContainer(
  inventory: string,
  machines: readonly Machine[],
): string | undefined {
  const { fleet, plan } = loadInventory(inventory, "inventory");
  const found = machines.find((machine) => {
    const { name, kind, gpus } = machine;
    const host = fleet?.hosts.get(name);
    const isWorker = plan?.hosts.get(name)?.action === "deploy" && name !== plan.coordinator;
    const isEnabled = host?.trainingEnabled !== false && host?.selfplayEnabled !== false;
    return isAlive(machine) && kind !== "systemd" && gpus && isWorker && isEnabled;
  });
  return found?.name;
}

/** @param trainer the node that gets the daemon's training jobs */
export function roundSettings(trainer: string): Record<string, unknown> {
  const copies = Object.keys(RINGRIFT_COPIES).map((name) => [name, { interval: COPY_SECONDS }]);
  return {
    "p2p:ringrift": true,
    "p2p:services": {
      [LOOP_NAME]: { env: { RINGRIFT_STANDIN_LOOP_SECONDS: "1" }, startSeconds: 2 },
    },
    "p2p:copies": Object.fromEntries(copies),
    "p2p:env": {
      RINGRIFT_STANDIN_LOOP_TARGET_NODE: trainer,
      RINGRIFT_STANDIN_CLAIM_SECONDS: "3",
      // Other games begin only after the first round, so that its model is not replaced while it is on its way.
      RINGRIFT_STANDIN_JOBS_SECONDS: "900",
    },
  };
}
