/** Splits a host's spec into named values that can be compared one by one. */

import { sha256, shortened } from "../../components/host/digest";
import {
  type ActivateSpec,
  type FirewallSpec,
  type ManagedFile,
  type PrepareSpec,
  type ReleasedService,
  type RenderedService,
} from "../../components/host/spec";
import { teamName } from "../../components/host/serviceNames";

/** A list is compared item by item; of a file there is only a digest. */
export type Value = string | readonly string[] | { readonly digest: string };

export function specValues(spec: PrepareSpec | ActivateSpec): ReadonlyMap<string, Value> {
  if (spec.state === "absent") return new Map([["state", "absent"]]);
  return new Map("release" in spec ? activateValues(spec) : prepareValues(spec));
}

type Present<Spec> = Extract<Spec, { state: "present" }>;
type Entry = readonly [string, Value];

function activateValues({ release, takeover }: Present<ActivateSpec>): Entry[] {
  const { launch, manager, user, service } = release;
  return [
    ...commandValues(launch),
    ["folder", launch.workingDirectory],
    ["service manager", manager],
    ["user", user],
    ["p2p:takeover", String(takeover)],
    // Older inputs have its text.
    ["service file", { digest: service.includes("\n") ? shortened(sha256(service)) : service }],
    ...release.files.map(fileValue),
    ...(release.services ?? []).flatMap(teamServiceValues),
  ];
}

function prepareValues(spec: Present<PrepareSpec>): Entry[] {
  const { python, source, firewall } = spec;
  const { index } = python;
  return [
    ["interpreter", python.interpreter],
    ["Python packages", Object.values({ ...python.required, ...python.wanted })],
    [
      "package index",
      index.kind === "default" ? "" : index.kind === "index" ? index.url : index.path,
    ],
    ["package mirror", spec.aptMirror ?? ""],
    ["source", source?.commit ?? ""],
    ...(spec.tools ?? []).map(({ name, version }): Entry => [name, version]),
    ...(spec.services ?? []).flatMap(serviceValues),
    ["firewall, closed ports", (firewall?.ports ?? []).map(String)],
    ["firewall, interfaces", firewall?.interfaces ?? []],
    ["firewall, open to", firewall ? sourcesOf(firewall) : []],
    ...spec.files.map(fileValue),
  ];
}

/** Lists who may pass the firewall. Of a long list of addresses, a command's input has only the count. */
function sourcesOf({ ipv4, ipv6, more = 0 }: FirewallSpec & { readonly more?: number }): string[] {
  return [...ipv4, ...ipv6, ...(more === 0 ? [] : [`${more} more addresses`])];
}

function serviceValues({ name, ...service }: RenderedService): Entry[] {
  return [[`service ${name}`, "installed"], ...commandValues({ ...service, of: `${name} ` })];
}

function teamServiceValues({ name, program }: ReleasedService): Entry[] {
  const of = `service ${teamName(name)}`;
  const variables = commandValues({ argv: [], environment: program.environment, of: `${of} ` });
  return [[of, program.argv.join(" ")], ...variables];
}

/** Shortens the digest, because the inputs of older versions have the whole one. */
const fileValue = ({ path, digest }: ManagedFile): Entry => [path, { digest: shortened(digest) }];

/** Splits a command line into its options and variables, so that only the one that differs is shown. */
function commandValues({
  argv,
  environment = {},
  of = "",
}: {
  readonly argv: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly of?: string;
}): Entry[] {
  const options = argv.flatMap((word, index): Entry[] => {
    if (!word.startsWith("--")) return [];
    const [name = "", given] = word.split(/=(.*)/s);
    const next = argv[index + 1];
    return [[`${of}${name}`, given ?? (next?.startsWith("--") ? "on" : (next ?? "on"))]];
  });
  return [
    ...options,
    ...Object.entries(environment).map(([name, value]): Entry => [`${of}${name}`, value]),
  ].map(([name, value]) => [
    name,
    typeof value === "string" && value.includes(",") ? value.split(",") : value,
  ]);
}
