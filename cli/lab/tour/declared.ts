/** Describes what the program has declared, from the stack's state and from what the hosts were sent. */

import { runPulumi } from "../../stack/pulumi";
import { type SimulatedHost } from "../../../lab/simulation/host";
import { STACK } from "./project";

interface Resource {
  readonly urn: string;
  readonly type: string;
  readonly inputs?: { readonly name?: string };
}

const nameOf = ({ urn }: Resource): string => urn.split("::").at(-1) ?? "";

/** Returns the resources by type. Providers and components are left out, because they create nothing. */
export function resourceLines(): string[] {
  const state = runPulumi(["stack", "export"], STACK, "the stack has no state");
  const { resources } = (JSON.parse(state) as { deployment: { resources: Resource[] } }).deployment;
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
