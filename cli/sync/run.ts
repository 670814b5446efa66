/** Requests the tailnet's devices, and updates the inventory's addresses. */

import { readFileSync } from "node:fs";
import * as z from "zod";
import { TailnetApi } from "../../components/features/tailnet/api";
import { TailnetApiError } from "../../components/features/tailnet/http";
import { fleetTags } from "../../components/features/tailnet/tags";
import { textDiff } from "../../components/shared/diff";
import { hostList } from "../../components/shared/hostList";
import { providerTag, voterTag } from "../../hosts/plan/fleetId";
import { type FleetPlan } from "../../hosts/plan/types";
import { replaceFile } from "../shared/fileEdits/replaceFile";
import { planOrErrors, readInventory } from "../shared/inventory/inventoryFile";
import {
  fromApi,
  type Matching,
  matchDevices,
  type SeenDevice,
} from "../shared/providerLists/tailnetDevices";
import { loadStackContext } from "../shared/stack/settings";
import { printJson } from "../shared/terminal/terminal";
import { UsageError } from "../shared/terminal/usageError";
import { adoptDevices } from "./adopt";
import { editAddresses } from "./edit";
import { leftAtFormerAddresses } from "./formerAddresses";
import { addHosts, renderHosts } from "./newHosts";
import { nextStep } from "./providerReport";
import { tailscaleAccess } from "./tailscaleAccess";

export interface SyncOptions {
  readonly file?: string;
  readonly stack?: string;
  readonly write?: boolean;
  /** Add hosts for devices without one. */
  readonly adopt?: boolean;
  readonly json?: boolean;
  /** Path of a file with the output of `pulumi stack output --json`, used instead of the API. */
  readonly from?: string;
}

export async function runSyncTailscale(options: SyncOptions): Promise<void> {
  const { stack, file, planOptions, reportFaults, settings } = loadStackContext(
    options.file,
    options,
  );
  if (file === "-" && options.write) throw new UsageError("--write: a file is needed");
  const text = readInventory(file);
  const planned = planOrErrors(text, file, planOptions);
  if (!planned) return;
  const { fleet, plan } = planned;
  reportFaults(plan);
  const devices = await devicesOf(options.from, stack);
  if (devices === undefined) return;
  if (devices.length === 0) {
    const place = options.from ?? "the tailnet";
    process.stderr.write(
      `fleet: ${place} lists no device, so it cannot be compared with ${file}\n`,
    );
    process.exitCode = 1;
    return;
  }
  const inUse = [...fleet.hosts].filter(([name]) => !isLeaving(plan, name));
  const hosts = new Map(inUse.map(([name, host]) => [name, host.tailnetAddress]));
  // Devices may still exist after the last host of their provider has left the file.
  const providers = [...fleet.hosts.values()].map(({ provider }) =>
    providerTag(provider, plan.fleetId),
  );
  const tags = [voterTag(plan.fleetId), ...fleetTags(plan, providers)];
  // The stack's outputs list only devices of deployed hosts.
  const isComplete = options.from === undefined;
  const matching = matchDevices(hosts, devices, tags, isComplete, plan.fleetId);
  const edited = editAddresses(text, matching.changes);
  const { refused } = edited;
  const added = options.adopt
    ? adoptDevices(matching.unclaimed, fleet, plan.fleetId, settings.selfProvisioning)
    : new Map<string, never>();
  const extended = addHosts(edited.text, added);
  const after = extended ?? edited.text;
  const isWritten = options.write === true && after !== text;
  if (isWritten) replaceFile(file, text, after);
  const unknown = withoutDevice(hosts, devices, matching);
  if (options.json) {
    const more = options.adopt ? { added: Object.fromEntries(added) } : {};
    printJson({ file, ...asJson(matching), ...more, unknown, refused, written: isWritten });
  } else {
    const diff = added.size === 0 ? edited.diff(file) : textDiff(file, text, after).trimEnd();
    report(file, diff, matching, unknown, refused, isWritten);
    if (added.size > 0 && extended !== undefined)
      process.stderr.write(`fleet: ${nextStep(added, isWritten)}\n`);
  }
  const moved = matching.changes.flatMap(({ host, before }) =>
    before && !refused.includes(host) ? [[host, before] as const] : [],
  );
  for (const remark of leftAtFormerAddresses(edited.text, moved))
    process.stderr.write(`fleet: ${remark}\n`);
  if (extended === undefined)
    process.stderr.write(
      `fleet: ${file} cannot be extended safely; add by hand:\n${renderHosts(added)}`,
    );
  const isOpen = extended === undefined || refused.length > 0 || (after !== text && !isWritten);
  process.exitCode = isOpen ? 1 : 0;
}

function isLeaving(plan: FleetPlan, name: string): boolean {
  const host = plan.hosts.get(name);
  return host?.action === "skip" && host.leaving;
}

/** Returns the hosts without a known address, for example because they never joined. */
function withoutDevice(
  hosts: ReadonlyMap<string, string | null>,
  devices: readonly SeenDevice[],
  { changes, alike }: Matching,
): string[] {
  const addresses = new Set(devices.flatMap((device) => device.addresses));
  const changed = new Map(changes.map(({ host, after }) => [host, after]));
  return [...hosts].flatMap(([host, before]) => {
    const address = changed.has(host) ? changed.get(host) : before;
    return alike.includes(host) || (address && addresses.has(address)) ? [] : [host];
  });
}

/** Reads the devices from the API or from a file of outputs. Returns undefined after an error message. */
async function devicesOf(
  from: string | undefined,
  stack: string | undefined,
): Promise<SeenDevice[] | undefined> {
  if (from !== undefined) return fromOutputs(from);
  const access = tailscaleAccess(stack);
  try {
    return (await new TailnetApi(access).devices()).map(fromApi);
  } catch (error) {
    if (!(error instanceof TailnetApiError)) throw error;
    process.stderr.write(`fleet: ${error.message}\n`);
    process.exitCode = 1;
    return undefined;
  }
}

const outputsSchema = z.object({
  hosts: z.record(
    z.string(),
    z.object({
      tailnet: z
        .object({
          name: z.string().nullable(),
          addresses: z.array(z.string()),
          tags: z.array(z.string()),
        })
        .nullish(),
    }),
  ),
});

function fromOutputs(path: string): SeenDevice[] {
  const parsed = outputsSchema.safeParse(readJson(path));
  if (!parsed.success)
    throw new UsageError(`--from: ${path} is not what \`pulumi stack output --json\` prints`);
  return Object.entries(parsed.data.hosts).flatMap(([hostname, { tailnet }]) =>
    tailnet
      ? [
          {
            ...tailnet,
            id: hostname,
            hostname,
            name: tailnet.name ?? "",
            isConnected: true,
            lastSeen: "",
          },
        ]
      : [],
  );
}

function readJson(path: string): unknown {
  try {
    return JSON.parse(readFileSync(path, "utf8"));
  } catch (error) {
    throw new UsageError(`--from: ${path}: ${(error as Error).message}`);
  }
}

function asJson({ changes, doubles, alike, unclaimed }: Matching): object {
  return {
    hosts: Object.fromEntries(changes.map(({ host, before, after }) => [host, { before, after }])),
    doubles: doubles.map(({ host, device }) => ({ host, id: device.id, name: device.name })),
    alike,
    unclaimed: unclaimed.map(({ id, hostname, name, addresses, tags }) => ({
      id,
      hostname,
      name,
      addresses,
      tags,
    })),
  };
}

function report(
  file: string,
  diff: string,
  { changes, doubles, alike, unclaimed }: Matching,
  unknown: readonly string[],
  refused: readonly string[],
  isWritten: boolean,
): void {
  const lines = [
    diff,
    ...doubles.map(
      ({ host, device }) =>
        `${host}: another device of the tailnet has its name: ${describe(device)}`,
    ),
    ...(alike.length === 0
      ? []
      : [`${alike.join(", ")}: their devices have the same name; write tailscale_ip by hand`]),
    ...unclaimed.map(
      (device) =>
        `this device belongs to no host in use of ${file}: ${describe(device)}, ${device.tags.join(" ")}`,
    ),
    ...(unknown.length === 0
      ? []
      : [`no device is known for ${hostList(unknown, SHOWN_HOSTS)}: they may not have joined yet`]),
    changes.length === 0
      ? `${file}: every ${unknown.length === 0 ? "" : "other "}tailnet address is current`
      : "",
    isWritten ? `${file}: written` : "",
  ];
  process.stdout.write(
    lines
      .filter((line) => line !== "")
      .map((line) => `${line}\n`)
      .join(""),
  );
  for (const host of refused)
    process.stderr.write(
      `fleet: ${host}: its entry cannot be edited safely; change tailscale_ip by hand\n`,
    );
  if (diff !== "" && !isWritten)
    process.stderr.write("fleet: nothing is written without --write\n");
}

/** One line names at most this many hosts. `--json` has all of them. */
const SHOWN_HOSTS = 12;

function describe({ name, id, addresses }: SeenDevice): string {
  return `${name || id} (${addresses[0] ?? "no address"}, ${id})`;
}
