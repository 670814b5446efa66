/** Runs the program on the example inventory, and records everything that it tells the engine. */

import * as pulumi from "@pulumi/pulumi";
import type * as proto from "@pulumi/pulumi/proto/resource_pb";
import { MockMonitor } from "@pulumi/pulumi/runtime/mocks";
import { parse, stringify } from "yaml";
import { startApis } from "../../../cli/lab/tour/apis";
import { exampleInventory } from "../../../cli/lab/tour/project";
import { PROGRAM_FLEET } from "../../../components/fleet/common/placement";
import { FleetResource } from "../../../components/fleet/converge/fleetResource";
import { stackSource } from "../../../components/fleet/resources/source";
import { type FleetOutputs } from "../../../components/fleet/run/outputs";
import { FEATURES } from "../../../components/program/features";
import { SimulatedHosts } from "../../../lab/simulation/hosts";
import { type Entry, hostKeyOf } from "../../../lab/simulation/inventory";
import { shortType } from "../features/tunnels/resources/cloudflareMocks";
import { type FakeCloudflare, showAccess } from "../features/tunnels/resources/fakeCloudflare";
import { isSecret, startStrictMocks } from "../mocks";

/** Stands for an input that is encrypted in the state. */
export const SECRET = "[secret]";

export interface ExampleRun {
  /** Maps each name to the resource's type, parent, inputs, and those options that are set. */
  readonly resources: Record<string, Record<string, unknown>>;
  readonly outputs: FleetOutputs;
}

const nameOf = (urn: string): string => urn.split("::").at(-1) ?? "";

function describeRequest(request: proto.RegisterResourceRequest): Record<string, unknown> {
  const inputs = Object.entries(request.getObject()?.toJavaScript() ?? {}).map(([key, value]) => [
    key,
    isSecret(value) ? SECRET : value,
  ]);
  const all = {
    type: request.getType().replace(/:index\/\w+/, ""),
    parent: nameOf(request.getParent()),
    inputs: inputs.length > 0 && Object.fromEntries(inputs),
    dependsOn: request.getDependenciesList().map(nameOf).sort(),
    import: request.getImportid(),
    ignoreChanges: request.getIgnorechangesList(),
    replaceOnChanges: request.getReplaceonchangesList(),
    hideDiffs: request.getHidediffsList(),
    secretOutputs: request.getAdditionalsecretoutputsList(),
    retainOnDelete: request.getRetainondelete(),
    protect: request.getProtect(),
    deleteBeforeReplace: request.getDeletebeforereplace(),
    deletedWith: request.getDeletedwith(),
  };
  const isSet = (value: unknown) => (Array.isArray(value) ? value.length > 0 : value);
  return Object.fromEntries(Object.entries(all).filter(([, value]) => isSet(value)));
}

/** Returns a function that runs `up`, each time on the state and the hosts that the last run has left. */
export async function exampleStack(
  cloudflare: FakeCloudflare,
  settings: Record<string, object>,
): Promise<(edits?: Record<string, Entry>) => Promise<ExampleRun>> {
  const { port } = cloudflare.server.address() as { port: number };
  const secrets = { "p2p:identitySecret": "i".repeat(40), "p2p:cloudflareSecret": "c".repeat(40) };
  const config = {
    ...((await startApis()) as Record<string, string>),
    ...Object.fromEntries(Object.entries(settings).map(([key, one]) => [key, JSON.stringify(one)])),
    ...secrets,
    "cloudflare:baseUrl": `http://127.0.0.1:${port}/client/v4`,
  } as Record<string, string>;
  const hosts = new SimulatedHosts();
  hosts.redeem = () => Promise.resolve(undefined);
  hosts.moreFacts = (name) =>
    name.startsWith("hub-") ? {} : { container: true, init: "supervisord", tun: false };
  const state: Record<string, { type: string; outputs: object }> = {};

  /** Does what the providers do: it returns an ID and outputs, and shows the object in the API. */
  const provide: Parameters<typeof startStrictMocks>[0] = (type, name, inputs) => {
    const id = `${name}-id`;
    showAccess(shortType(type), id, inputs);
    if (type.endsWith("ServiceToken")) cloudflare.serviceTokens = [{ id, name: `${inputs.name}` }];
    const made = { key: `key of ${name}`, clientId: "id", clientSecret: "secret", stdout: "" };
    return { id, state: { ...inputs, ...made, id, expiresAt: "2099-01-01T00:00:00Z" } };
  };

  return async (edits = {}) => {
    const inventory = parse(exampleInventory(), { merge: true }) as {
      hosts: Record<string, Entry>;
    };
    for (const [name, entry] of Object.entries(inventory.hosts))
      Object.assign(entry, { ssh_host_key: hostKeyOf(name) }, edits[name]);
    // The mocks' own URNs have only the direct parent's type.
    const monitor = MockMonitor.prototype as unknown as { newUrn(...words: string[]): string };
    jest.spyOn(monitor, "newUrn").mockImplementation((parent = "", type, name) => {
      const types = [parent.split("::")[2] ?? [], type].flat().join("$");
      return `urn:pulumi:test::p2p::${types}::${name}`;
    });
    for (const method of ["log", "info", "warn"] as const)
      jest.spyOn(console, method).mockImplementation();
    const requests = jest.spyOn(MockMonitor.prototype, "registerResource").mockClear();
    await startStrictMocks(provide, false, "p2p", state);
    const engine = pulumi.runtime.getMonitor() as unknown as MockMonitor;
    pulumi.runtime.setAllConfig(config, Object.keys(secrets));
    hosts.beginRun();
    const outputs = (await new FleetResource(PROGRAM_FLEET, {
      source: () => Promise.resolve({ ...stackSource(), inventoryText: stringify(inventory) }),
      features: FEATURES,
      isProgram: true,
      connector: hosts,
    }).result()) as FleetOutputs;
    await pulumi.runtime.disconnect();

    for (const [urn, { state: stored }] of engine.resources) {
      const type = urn.split("::")[2]?.split("$").at(-1) ?? "";
      state[urn] = { type, outputs: stored.toJavaScript?.() ?? stored };
    }
    const resources = Object.fromEntries(
      requests.mock.calls.map(([request]) => [
        request.getName().replace(/\d{4}-\d\d-\d\d/, "DATE"),
        describeRequest(request),
      ]),
    );
    const { acl } = resources["tailnet-policy"].inputs;
    await fetch(`${config["tailscale:baseUrl"]}/api/v2/tailnet/-/acl`, {
      method: "POST",
      // On a busy machine, the server may close an idle connection just as it is used again.
      headers: { connection: "close" },
      body: acl,
    });
    return { resources, outputs };
  };
}
