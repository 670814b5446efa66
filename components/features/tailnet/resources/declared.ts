/**
 * Computes the tailnet's desired keys, policy and host files for `fleet diff`, without contacting the API or a host.
 */

import { isGone } from "../../../../hosts/plan/action";
import { type Feature, type RunStart } from "../../../fleet/run/hooks";
import { flatten } from "../../declared/properties";
import { type DeclaredObject, type DeclaredObjects, type Sources } from "../../declared/types";
import { canonical, readPolicy } from "../hujson";
import { joinSpec, tailnetPart } from "../part";
import { deviceTagsOf, wantedFleetPolicy, type PolicyContext } from "../run/policy";
import { wantedKeys } from "./keys";

export const declaredTailnet: Feature = ({ config: { tailnet, mirror, fleetId } }) =>
  Promise.resolve(
    tailnet
      ? {
          part: (host, machine) => tailnetPart(host, machine, { ...tailnet, mirror }),
          extend: (options) => ({
            ...options,
            join: (host) => joinSpec(host, tailnet.loginServer, fleetId),
          }),
        }
      : {},
  );

type Named = readonly [string, DeclaredObject];

export function tailnetObjects(start: RunStart, read: Sources["read"]): DeclaredObjects {
  const { config, plan, previous, now } = start;
  const { tailnet: settings } = config;
  if (!settings) return {};
  const context = {
    settings,
    plan,
    now,
    previous: previous.tailnet,
    deviceTags: deviceTagsOf(previous),
  };
  const keys = wantedKeys(context, { goneKeys: { value: [] } }, () => true).map(
    ({ class: name, tags, days, ephemeral }): Named => [
      `auth key ${name}`,
      { properties: flatten({ tags, days, ephemeral }, ""), end: "deleted" },
    ],
  );
  return Object.fromEntries([
    ...keys,
    ...(settings.policy.manage
      ? [...policyObjects(context, read), ...admittedAddresses(start)]
      : []),
  ]);
}

/** Only a probe can tell who has joined a device, so every node with an address in the inventory is listed. */
function admittedAddresses({ plan, inventory, previous }: RunStart): Named[] {
  const admits = [...plan.hosts.values()]
    .filter((host) => host.action === "deploy" || (!isGone(host) && previous.devices[host.name]))
    .flatMap(({ name }) => inventory.fleet?.hosts.get(name)?.tailnetAddress ?? []);
  if (admits.length === 0) return [];
  const name = "policy rule for devices that you have joined yourself";
  return [[name, { properties: { admits }, end: "removed" }]];
}

/** The policy's tests are left out, because they follow from its rules. */
function policyObjects(context: PolicyContext, read: Sources["read"]): Named[] {
  const { tagOwners, grants, ssh } = wantedFleetPolicy(context);
  const { base } = context.settings.policy;
  const sections = base === null ? [] : Object.entries(readPolicy(read(base), base));
  const linesOf = (section: unknown): string[] =>
    Array.isArray(section)
      ? section.map(canonical)
      : Object.entries(flatten(section, "")).map(
          ([key, value]) => `${key} ${[value].flat().sort().join(", ")}`,
        );
  return [
    ...Object.entries(tagOwners).map(([tag, owners]): Named => [
      `policy ${tag}`,
      { properties: { owners }, end: "kept" },
    ]),
    ...[...grants, ...ssh].map(({ why, value }): Named => [
      `policy rule "${why}"`,
      { properties: flatten(value, ""), end: "removed" },
    ]),
    ...sections.map(([key, section]): Named => [
      `base policy ${key}`,
      {
        properties: { entries: `\n${linesOf(section).sort().join("\n")}\n` },
        end: "removed",
        isOfBase: true,
      },
    ]),
  ];
}
