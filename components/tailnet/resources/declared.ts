/**
 * Computes the tailnet's desired keys, policy and host files for `fleet diff`, without contacting the API or a host.
 */

import { flatten } from "../../declared/properties";
import { type DeclaredObject, type DeclaredObjects, type Sources } from "../../declared/types";
import { type Feature, type RunStart } from "../../fleet/resources/feature";
import { canonical, readPolicy } from "../hujson";
import { joinSpec, tailnetPart } from "../part";
import { wantedKeys } from "./keys";
import { deviceTagsOf, wantedFleetPolicy, type PolicyContext } from "./policy";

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

export function tailnetObjects(
  { config, plan, previous, now }: RunStart,
  read: Sources["read"],
): DeclaredObjects {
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
    ...(settings.policy.manage ? policyObjects(context, read) : []),
  ]);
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
      { properties: { entries: `\n${linesOf(section).sort().join("\n")}\n` }, end: "removed" },
    ]),
  ];
}
