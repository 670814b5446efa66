/** Words the engine's steps at Cloudflare and Tailscale as DNS names, tunnels and keys, in place of resources. Pure. */

import { isDeepStrictEqual } from "node:util";
import * as z from "zod";
import { groupBy } from "../../shared/groupBy";
import { hostList } from "../../shared/hostList";
import { counted } from "../common/amounts";
import { type PlanEntry } from "../common/planTypes";
import { nameInUrn } from "../common/record";
import { type PlannedStep, stepEntries } from "./steps";

/** The tailnet's feature announces a change of the policy under this name. */
export const TAILNET_POLICY = "tailnet policy";

/** More alike names than this are shown as one pattern. */
const SHOWN_NAMES = 6;

const named = z.object({ name: z.string() });
const ingress = z.object({
  hostname: z.string(),
  service: z.string(),
  path: z.string().nullish(),
});
const routed = z.object({ config: z.object({ ingresses: z.tuple([ingress], z.unknown()) }) });
const authKey = z.object({ reusable: z.boolean(), tags: z.array(z.string()), expiry: z.number() });
const guarding = z.object({ destinations: z.array(z.object({ uri: z.string() })) });

const typeOf = ({ urn }: PlannedStep): string => urn.split("::")[2]?.split(":").at(-1) ?? "";
const isNew = ({ op }: PlannedStep): boolean => op === "create" || op === "import";
const inputsOf = ({ before, after }: PlannedStep): unknown => after ?? before;
const ruleIn = (inputs: unknown) => routed.safeParse(inputs).data?.config.ingresses[0];

/** Returns a resource's name without its fleet's prefix and its last word, which for most is a host's name. */
const ownerOf = ({ urn }: PlannedStep): string =>
  nameInUrn(urn).replace(/^.*\/|-(config|join-key)$/g, "");

/**
 * Returns the entries of a fleet's steps. A step without words of its own is listed by its resource.
 * @param steps also has the resources that stay the same, because a new DNS name may lead to an old tunnel
 * @param hasPolicy is true if the plan has the policy's change already
 */
export function networkEntries(steps: readonly PlannedStep[], hasPolicy = false): PlanEntry[] {
  const isAnnounced = (step: PlannedStep): boolean =>
    hasPolicy && typeOf(step) === "Acl" && step.op === "update";
  const isOfTunnel = ({ urn }: PlannedStep): boolean => /:(Node|Entry)Tunnel\$/.test(urn);
  const tunnels = groupBy(
    steps.filter(isOfTunnel),
    (step) => hostnameOf(step) ?? step.urn,
    (_, parts) => ({ parts, route: routeOf(parts) }),
  );
  return [
    ...steps.filter((step) => !isOfTunnel(step) && !isAnnounced(step)).flatMap(otherEntries),
    ...routeEntries(tunnels.flatMap(({ route }) => route ?? [])),
    ...tunnels.flatMap(({ parts, route }) => (route ? [] : unroutedEntries(parts))),
  ];
}

function hostnameOf(step: PlannedStep): string | undefined {
  return ruleIn(inputsOf(step))?.hostname ?? named.safeParse(inputsOf(step)).data?.name;
}

/** Describes a DNS name that is new, or leads elsewhere. */
interface Route {
  readonly hostname: string;
  /** This is undefined for the entry, which the voters share. */
  readonly host: string | undefined;
  readonly text: string;
}

/** Returns where a name will lead, or undefined if that does not say all that happens to the tunnel's resources. */
function routeOf(parts: readonly PlannedStep[]): Route | undefined {
  const config = parts.find(({ after }) => ruleIn(after));
  const record = parts.find((step) => typeOf(step) === "DnsRecord");
  const [was, rule] = [ruleIn(config?.before), ruleIn(config?.after)];
  if (!config || !record || !rule) return undefined;
  const host = config.urn.includes(":EntryTunnel$") ? undefined : ownerOf(config);
  const isRerouted =
    config.op === "update" && was?.hostname === rule.hostname && targetOf(was) !== targetOf(rule);
  const others = parts.filter((step) => !isRerouted || step !== config);
  if (!others.every((step) => isNew(step) || step.op === "same")) return undefined;
  if (!isRerouted && !isNew(record)) return undefined;
  const isCreated = parts.some(
    (step) => typeOf(step) === "ZeroTrustTunnelCloudflared" && step.op === "create",
  );
  const tunnel = `${isCreated ? "a new" : "its"} tunnel ${host ? "to the host" : "to any voter"}`;
  const before = isRerouted ? `, in place of ${targetOf(was)}` : "";
  return { hostname: rule.hostname, host, text: `${tunnel} → ${targetOf(rule)}${before}` };
}

const targetOf = ({ service, path }: z.infer<typeof ingress>): string =>
  `${service}${path ? " (the mesh's URL paths only)" : ""}`;

function routeEntries(routes: readonly Route[]): PlanEntry[] {
  const patternOf = ({ host, hostname }: Route): string =>
    host === undefined ? hostname : hostname.replace(host.toLowerCase(), "<host>");
  return groupBy(
    routes,
    (route) => `${patternOf(route)} ${route.text}`,
    ([first], alike): PlanEntry => {
      const names = alike.map(({ hostname }) => hostname).sort();
      const shown = names.length > SHOWN_NAMES ? patternOf(first) : names.join(", ");
      return {
        section: "outside",
        hosts: alike.flatMap(({ host }) => host ?? []),
        text: `DNS name${names.length === 1 ? "" : "s"} ${shown} → ${first.text}`,
      };
    },
  );
}

function unroutedEntries(parts: readonly PlannedStep[]): PlanEntry[] {
  const [hostname] = parts.map(hostnameOf);
  const isDeleted = (type: string): boolean =>
    parts.some((step) => step.op === "delete" && typeOf(step) === type);
  const isGone =
    parts.every(({ op }) => op === "delete") &&
    ["DnsRecord", "ZeroTrustTunnelCloudflared"].every(isDeleted);
  if (!isGone || hostname === undefined) return parts.flatMap(stepEntries);
  const name = `DNS name ${hostname}`;
  return [{ section: "irreversible", hosts: [], name, text: "deleted with its tunnel" }];
}

function otherEntries(step: PlannedStep): PlanEntry[] {
  const entries = stepEntries(step);
  if (entries.length === 0) return [];
  const type = typeOf(step);
  if (type === "TailnetKey") return keyEntries(step) ?? entries;
  // The tailnet's feature announces the rules and tags, because only it knows the policy that is in force.
  if (type === "Acl" && isNew(step)) return [];
  if (type === "Acl" && step.op === "update")
    return entries.map((entry) => ({ ...entry, name: "tailnet policy's text" }));
  const text = isNew(step) ? accessText(step) : guardedNames(step);
  return text === undefined
    ? entries
    : [{ section: "outside", hosts: [], name: "Cloudflare Access", text }];
}

function accessText(step: PlannedStep): string | undefined {
  const names = guarding.safeParse(step.after).data?.destinations;
  if (typeOf(step) === "ZeroTrustAccessApplication" && names)
    return `the application ${ownerOf(step)} guards ${counted(names.length, "DNS name")}`;
  if (typeOf(step) === "ZeroTrustAccessPolicy") return "only the fleet's service token is let in";
  return typeOf(step) === "ZeroTrustAccessServiceToken" ? "a new service token" : undefined;
}

/** Words an update that only changes which names an application guards. */
function guardedNames({ op, before, after }: PlannedStep): string | undefined {
  const rest = (inputs = {}) => ({ ...inputs, destinations: null });
  const [was, is] = [before, after].map((inputs) =>
    guarding.safeParse(inputs).data?.destinations.map(({ uri }) => uri),
  );
  if (op !== "update" || !was || !is || !isDeepStrictEqual(rest(before), rest(after)))
    return undefined;
  const clause = (verb: string, names: readonly string[], others: readonly string[]): string[] => {
    const changed = names.filter((name) => !others.includes(name));
    return changed.length === 0 ? [] : [`${verb} ${hostList(changed, SHOWN_NAMES)}`];
  };
  const clauses = [...clause("now guards", is, was), ...clause("no longer guards", was, is)];
  return clauses.length === 0 ? undefined : `an application ${clauses.join(", and ")}`;
}

function keyEntries(step: PlannedStep): PlanEntry[] | undefined {
  const key = authKey.safeParse(inputsOf(step)).data;
  if (!key) return undefined;
  const name = `auth key ${ownerOf(step)}`;
  if (step.op === "delete") return [{ section: "irreversible", hosts: [], name, text: "revoked" }];
  if (key.reusable) {
    const text = `new and reusable, for ${key.tags.join(", ")}, valid for ${counted(Math.round(key.expiry / 86_400), "day")}`;
    return isNew(step) ? [{ section: "outside", hosts: [], name, text }] : undefined;
  }
  // Replacing a host's key loses nothing, because the former one is used up or was meant for an earlier run.
  const text = `a new single-use auth key, valid for ${counted(Math.round(key.expiry / 60), "minute")}`;
  return [{ section: "outside", hosts: [ownerOf(step)], text }];
}
