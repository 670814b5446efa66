/** Describes what the program has declared, from the stack's state and from what the hosts were sent. */

import { type IngressRule } from "../../../components/features/tunnels/ingress";
import { type SimulatedHost } from "../../../lab/simulation/host";
import { exportState } from "../../shared/stack/state";
import { STACK } from "./project";

interface Resource {
  readonly urn: string;
  readonly type: string;
  readonly inputs?: {
    readonly name?: string;
    readonly tags?: readonly string[];
    readonly acl?: string;
    readonly config?: { readonly ingresses: readonly IngressRule[] };
  };
}

const nameOf = ({ urn }: Resource): string => urn.split("::").at(-1) ?? "";

export const stackResources = (): Resource[] => exportState(STACK).resources;

/** Returns a host's tags, the first rule that the fleet has added to the policy, and the host's ingress rules. */
export function networkLines(resources: readonly Resource[], host: string): string[] {
  const own = resources.filter((one) => nameOf(one).startsWith(`${host}-`));
  const policy = resources.find(({ inputs }) => inputs?.acl)?.inputs?.acl ?? "";
  const [, comment = "", rule = ""] = /(\/\/ p2p-fleet: .*)\s+(\{"src".*\})/.exec(policy) ?? [];
  return [
    `${host} joins the tailnet with ${own.flatMap(({ inputs }) => inputs?.tags ?? []).join(" and ")}. The policy has this rule:`,
    `  ${comment}`,
    `  ${rule.replaceAll("], ", "],\n   ")}`,
    "Its tunnel has these ingress rules:",
    ...own
      .flatMap(({ inputs }) => inputs?.config?.ingresses ?? [])
      .map(({ hostname = "any other name", service }) => `  ${hostname} → ${service}`),
  ];
}

/** Returns the resources by type. Providers and components are left out, because they create nothing. */
export function resourceLines(resources: readonly Resource[]): string[] {
  const types = [...new Set(resources.map(({ type }) => type))].sort();
  return ["tailscale", "cloudflare", "command"]
    .flatMap((provider) => types.filter((type) => type.startsWith(`${provider}:`)))
    .flatMap((type) => {
      const names = resources
        .filter((one) => one.type === type)
        .map((one) => (type.endsWith(":DnsRecord") ? one.inputs?.name : nameOf(one)))
        .sort();
      const more = names.length > 4 ? ", …" : "";
      const title = `${String(names.length).padStart(2)} ${type.replace(/:index\/\w+/, "")}`;
      return [title, `     ${names.slice(0, 4).join(", ")}${more}`];
    });
}

/** Returns the names of a host's services, and the main lines of the daemon's unit or program. */
export function serviceLines({ name, prepared, active }: SimulatedHost): string[] {
  const others = [...(prepared?.services ?? []), ...(active?.release.services ?? [])];
  const main = /^(\[Service\]|ExecStart=|Restart=|\[program:|command=|autorestart=).*/gm;
  return [
    `${name} runs ${others.map((service) => service.name).join(", ")}, and the daemon:`,
    ...(active?.release.service.match(main) ?? []).map((line) => `  ${line}`),
  ];
}
