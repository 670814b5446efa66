import { writeFileSync } from "node:fs";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { convergeFleet } from "../../components/fleet/converge/converge";
import { readConfig } from "../../components/fleet/resources/config";
import { FEATURES } from "../../components/program/features";
import { IDENTITY_SECRET, startStrictMocks } from "./mocks";

const INVENTORY = `hosts:
  h1: {ssh_host: 192.0.2.1, p2p_enabled: true, ringrift_path: /srv/r, status: ready}
  h2: {ssh_host: 192.0.2.2, p2p_enabled: true, ringrift_path: /srv/r, status: ready}
`;

/**
 * Previews a fleet of two hosts.
 * @param folder for the inventory
 * @param previous outputs of the stack's last run
 */
export async function preview(
  folder: string,
  { settings = {}, previous = {} }: { settings?: Record<string, string>; previous?: object },
) {
  const inventory = join(folder, "hosts.yaml");
  writeFileSync(inventory, INVENTORY);
  pulumi.runtime.setAllConfig(
    {
      "p2p:inventory": inventory,
      "p2p:probe": "off",
      "p2p:identitySecret": IDENTITY_SECRET,
      ...settings,
    },
    ["p2p:identitySecret"],
  );
  const registered = await startStrictMocks(
    (_type, name, inputs) => ({ id: `${name}-id`, state: inputs }),
    true,
  );
  const scope = { prefix: "", lastOutputs: { ...previous }, nonce: "1" };
  const outputs = await convergeFleet({ ...readConfig(), scope }, FEATURES);
  // A preview does not wait for its commands.
  await pulumi.runtime.disconnect();
  return { outputs, registered };
}
