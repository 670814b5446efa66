/** Compares the specifications of a host that both commits deploy. Pure. */

import { basename } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { type Change, type Section } from "../../fleet/common/planTypes";
import { detailIf, type Explains, markVariables } from "../../fleet/plan/detail";
import { daemonChanges, serviceChanges } from "../../fleet/plan/values";
import { installedFrom } from "../../host/facts/installed";
import { CLUSTER_TOKEN, SECRET_ENV } from "../../host/names";
import { commitOf, startDigest, withCommit } from "../../host/restart";
import { shownName } from "../../host/serviceNames";
import { type ManagedFile, type RenderedService } from "../../host/spec";
import { meaningOf } from "./inventoryKeys";
import { flatten, propertyChanges } from "./properties";
import { describeKeys } from "./staleKeys/text";
import { type DeclaredHost, type Properties } from "./types";

type Changes = Partial<Record<Section, readonly Change[]>>;

const DAEMON_RESTART = "restart the daemon";

const teamServicesOf = ({ activate }: DeclaredHost): readonly RenderedService[] =>
  activate.release.services ?? [];

export const servicesOf = (host: DeclaredHost): RenderedService[] => [
  ...host.prepare.services,
  ...teamServicesOf(host),
];

/** @param whyRestart a reason for restarting the daemon that the host's own specification does not show */
export function hostDiff(
  before: DeclaredHost,
  after: DeclaredHost,
  explains: Explains,
  whyRestart?: string,
): Changes {
  const files = changedFiles(before, after);
  const [oldServices, newServices] = [servicesOf(before), servicesOf(after)];
  const old = installedFrom(before.prepare, before.activate.release);
  const now = installedFrom(after.prepare, after.activate.release);
  const [oldSecrets, newSecrets] = [secretsOf(before), secretsOf(after)];
  const listed = (
    name: string,
    items: readonly string[],
    isExplained: (item: string) => boolean,
    shown = (item: string) => item,
  ): Change[] => {
    const text = [...new Set(items.map(shown))].sort().join(", ");
    return text === "" ? [] : [detailIf(items.every(isExplained), { name, text })];
  };
  const isService = (name: string): boolean => explains("service", name);
  const isSecret = (name: string): boolean =>
    oldSecrets.has(name) !== newSecrets.has(name) && explains("new file", name);
  const values = [
    ...propertyChanges(propertiesOf(before), propertiesOf(after)).map((change) =>
      markProperty(change, explains),
    ),
    ...markVariables(
      [...daemonChanges(old, now), ...serviceChanges(old, now, namesOf(newServices))],
      explains,
    ),
    ...listed(
      "new services",
      lacking(namesOf(newServices), namesOf(oldServices)),
      isService,
      shownName,
    ),
    ...listed(
      "files",
      files.map(({ path }) => path),
      (path) => explains("file", path) || explains("new file", path),
      (path) => path.split("/").slice(-2).join("/"),
    ),
    ...listed(
      "secret files",
      [...newSecrets].flatMap(([name, digest]) => (oldSecrets.get(name) === digest ? [] : name)),
      isSecret,
    ),
  ];
  const irreversible = [
    ...listed(
      "removed services",
      lacking(namesOf(oldServices), namesOf(newServices)),
      isService,
      shownName,
    ),
    ...listed(
      "removed secret files",
      lacking([...oldSecrets.keys()], [...newSecrets.keys()]),
      isSecret,
    ),
  ];
  const restarts = restartsOf(before, after, files, whyRestart);
  const isOutdated = after.plan.selfManaged && [...values, ...irreversible, ...restarts].length > 0;
  const isRestarted = restarts.some(({ text }) => text.startsWith(DAEMON_RESTART));
  const inPlace = isRestarted ? [] : staleKeys(before, after);
  if (!isOutdated) return { irreversible, restarts, inPlace, values };
  const text = `gets a new folder to install there${restarts.length > 0 ? ", which will " : ""}`;
  return {
    irreversible,
    inPlace,
    values,
    members: [{ text: text + restarts.map((one) => one.text).join(", and ") }],
  };
}

const namesOf = (services: readonly RenderedService[]): string[] =>
  services.map(({ name }) => name);

const lacking = (items: readonly string[], others: readonly string[]): string[] =>
  items.filter((item) => !others.includes(item));

/** Matches a range of addresses, which is none of the fleet's own. */
const NETWORK = /\/(?!32\b|128\b)\d/;

/** Puts a change of `propertiesOf` below its heading. */
function markProperty(change: Change, explains: Explains): Change {
  const { name = "" } = change;
  if (name === "commit" || name === "repository") return { ...change, shownIn: "code" };
  if (name === "tags") return { ...change, shownIn: "outside" };
  if (!name.startsWith("firewall ")) return change;
  const isOfAddresses = name.startsWith("firewall admits") && !NETWORK.test(change.text);
  return detailIf(isOfAddresses && explains("firewall"), { ...change, shownIn: "outside" });
}

function restartsOf(
  before: DeclaredHost,
  after: DeclaredHost,
  files: readonly ManagedFile[],
  whyRestart: string | undefined,
): Change[] {
  const codeOf = ({ activate, prepare: { python } }: DeclaredHost) => [
    commitOf(activate.release),
    python.interpreter,
    python.requirements,
  ];
  const hasNewCode = !isDeepStrictEqual(codeOf(before), codeOf(after));
  const hasNewStart =
    hasNewCode || startDigest(before.activate.release) !== startDigest(after.activate.release);
  const services = servicesOf(after).filter((service) => {
    const old = servicesOf(before).find(({ name }) => name === service.name);
    if (!old) return false;
    if (old.digest !== service.digest || old.service !== service.service) return true;
    return teamServicesOf(after).includes(service)
      ? hasNewCode
      : files.some(({ path }) => service.files.includes(path));
  });
  // A diff reads no commit of the daemon's repository.
  const besideCommit = (host: DeclaredHost) => [
    codeOf(host).slice(1),
    startDigest(withCommit(host.activate.release, "")),
  ];
  const mayStay =
    after.activate.daemonPaths &&
    !whyRestart &&
    isDeepStrictEqual(besideCommit(before), besideCommit(after));
  const condition = mayStay ? ", if the commit changes files in p2p:daemonPaths" : "";
  return [
    ...(hasNewStart || whyRestart
      ? [DAEMON_RESTART + (hasNewStart ? condition : `, ${whyRestart}`)]
      : []),
    ...services.map(({ name }) => `restart the service ${shownName(name)}`),
  ].map((text) => ({ text }));
}

function propertiesOf({ plan, prepare, activate, join }: DeclaredHost): Properties {
  const { firewall, python, tools, source } = prepare;
  const { requirements } = python;
  const { host, port, user, hostKey, jump } = plan.connection;
  return {
    commit: commitOf(activate.release) ?? undefined,
    repository: source?.repository,
    SSH: `${user}@${host}:${port}${jump ? ` through ${jump.name ?? jump.host}` : ""}`,
    "SSH host key ends with": hostKey?.slice(-12),
    "installed by": plan.selfManaged ? "its team" : "runs",
    ...flatten(plan.addresses, "address"),
    relays: plan.mailboxes,
    proxy: plan.proxy,
    tags: join?.tags,
    unit: activate.release.service,
    interpreter: python.interpreter,
    packages: [
      ...Object.values({ ...python.required, ...python.wanted }),
      ...(requirements
        ? "list" in requirements
          ? requirements.list
          : [`those of ${requirements.file}`]
        : []),
    ],
    ...Object.fromEntries(tools.map(({ name, version }) => [`program ${name}`, version])),
    "firewall guards ports": firewall?.ports.map(String),
    "firewall admits": firewall ? [...firewall.ipv4, ...firewall.ipv6] : [],
    "firewall opens to any address": firewall?.openPort ? [`tcp:${firewall.openPort}`] : [],
    ...Object.fromEntries(
      (firewall?.reserved ?? []).map((one) => [
        `firewall admits at port ${one.port}`,
        [...one.ipv4, ...one.ipv6],
      ]),
    ),
  };
}

/** Returns the digests of the secret files by name. Two kinds have a digest in their names, which is left out. */
function secretsOf({ secrets }: DeclaredHost): Map<string, string> {
  const nameOf = (path: string): string =>
    basename([SECRET_ENV, CLUSTER_TOKEN].find((prefix) => path.startsWith(prefix)) ?? path).replace(
      /\W$/,
      "",
    );
  return new Map(secrets.map(({ path, digest }) => [nameOf(path), digest]));
}

function changedFiles(before: DeclaredHost, after: DeclaredHost): ManagedFile[] {
  const filesOf = ({ prepare, activate }: DeclaredHost) => [
    ...prepare.files,
    ...activate.release.files,
  ];
  const digests = new Map(filesOf(before).map(({ path, digest }) => [path, digest]));
  return filesOf(after).filter(({ path, digest }) => {
    const old = digests.get(path);
    if (old === undefined || !path.endsWith("/distributed_hosts.yaml")) return old !== digest;
    return (
      old !== digest &&
      !isDeepStrictEqual(
        meaningOf(before.contents.get(old) ?? ""),
        meaningOf(after.contents.get(digest) ?? ""),
      )
    );
  });
}

/** Names the edited keys of the inventory that the daemon reads only at its start. */
function staleKeys(before: DeclaredHost, after: DeclaredHost): Change[] {
  const valuesOf = ({ prepare }: DeclaredHost) =>
    prepare.files.find((file) => file.readAtStart)?.readAtStart ?? {};
  const [old, now] = [valuesOf(before), valuesOf(after)];
  const keys = Object.keys(now)
    .filter((key) => key in old && old[key] !== now[key])
    // Without their names, hosts with the same edit share one entry.
    .map((key) => key.replace(`hosts.${after.plan.name}.`, "its "));
  if (keys.length === 0) return [];
  return [{ text: `the daemon keeps ${describeKeys(keys)} until it restarts` }];
}
