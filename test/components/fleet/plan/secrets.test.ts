/** The stack remembers its last inputs. No secret may be among them, and an encrypted setting may hide no edit. */

import { inputsOf } from "../../../../components/fleet/plan/edits";
import { type FleetConfig } from "../../../../components/fleet/run/fleetConfig";
import { type Inventory } from "../../../../hosts/inventory";
import { SimulatedStack, sourceAt, withoutWaiting } from "../../../simulation/stack";
import { recapOf, screensOf } from "./screens";

withoutWaiting();

const planOf = async (stack: SimulatedStack) => screensOf(await recapOf(stack, "preview")).comment;

async function installed(settings: Record<string, unknown>, encrypted: string[] = []) {
  const stack = new SimulatedStack(["h1", "h2", "h3", "h4"]);
  stack.settings = {
    source: sourceAt(1),
    paths: { enabled: true },
    identitySecret: "i".repeat(40),
    ...settings,
  };
  stack.encrypted = encrypted;
  await stack.up();
  return stack;
}

it.each([
  ["are encrypted there", ["monitoring"], { limits: { memory: "8G" } }],
  ["may be, because an older version has shared them", undefined, {}],
])("stores no settings of the voters' stack that %s", (_, encrypted, plain) => {
  const shared: Record<string, string> = {
    monitoring: '{"receiver":{"webhook_configs":[{"url":"https://alerts.example/hunter2"}]}}',
    limits: '{"memory":"8G"}',
  };
  const config = {
    origin: { names: [], get: () => undefined, isEncrypted: () => false },
    fromVoters: {
      settings: { names: Object.keys(shared), get: (name: string) => shared[name] },
      encrypted,
    },
  } as unknown as FleetConfig;
  const { settings } = inputsOf({ root: {}, findings: [] } as unknown as Inventory, config);
  expect(JSON.stringify(settings)).not.toContain("hunter2");
  expect(settings).toMatchObject(plain);
});

it("does not take a setting for removed when it gets encrypted", async () => {
  const stack = await installed({});
  stack.encrypted = ["source"];
  const plan = await planOf(stack);
  expect(plan).toContain("Plan: no changes");
  expect(plan).not.toContain("p2p:source");
});

it.each([
  ["paths", { enabled: true, misses: 5 }, "settings.json"],
  ["firewall", { allow: ["192.0.2.0/24"] }, "firewall"],
])("shows an edit of the encrypted p2p:%s beside a new host", async (name, value, shown) => {
  const stack = await installed({ firewall: { allow: ["192.0.2.1"] } }, [name]);
  stack.settings[name] = value;
  stack.edit("h5", {});
  expect(await planOf(stack)).toMatch(new RegExp(`h1[^]*${shown}: `));
});

it("stores no value below a key that sounds like a secret, but those of a host with such a name", () => {
  const root = { credentials: { github: ["hunter2"] }, hosts: { "private-1": { gpu: "A10" } } };
  const config = { origin: { names: [] } } as unknown as FleetConfig;
  const stored = JSON.stringify(inputsOf({ root, findings: [] } as unknown as Inventory, config));
  expect(stored).not.toContain("hunter2");
  expect(stored).toContain('"gpu":"A10"');
});
