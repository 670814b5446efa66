/** `p2p:services` has the team's own programs beside the daemon. */

import * as z from "zod";
import { type DeployHostPlan } from "../../../../hosts/plan/types";
import { isServiceName, NAME_RULE } from "../../../host/serviceNames";
import { splitPatterns, matchesLimit } from "../../common/limit";
import { count, mapping, optional, orAbsent } from "../kinds";
import { env } from "./jobs";
import { memory } from "./limits";
import { command } from "./serviceCommand";

/** The probe reports twice as many, which leaves room for those that are being removed. */
const MAX_SERVICES = 16;

const HOSTS = "leader, all, or host patterns";
const PORT = "a port from 1 to 65535, other than 22";

/** `all` is the pattern `*`. */
const hosts = z.unknown().transform((given, context): "leader" | readonly string[] => {
  const items: unknown[] = Array.isArray(given) ? given : [given];
  const words = items.every((item) => typeof item === "string") ? splitPatterns(items.join()) : [];
  if (words.length === 0) context.addIssue(HOSTS);
  if (words.length > 1 && words.some((word) => word === "leader" || word === "all"))
    context.addIssue("leader or all alone, or host patterns");
  if (words[0] === "all") return ["*"];
  return words[0] === "leader" ? "leader" : words;
});

const port = z.preprocess(
  (value) => (typeof value === "string" && /^\d+$/.test(value) ? Number(value) : value),
  z
    .int(PORT)
    .min(1, PORT)
    .max(65_535, PORT)
    .refine((number) => number !== 22, PORT),
);

const service = mapping(
  {
    command: command.meta({
      inputType: "string | readonly string[]",
      description: "Runs in the daemon's folder, without a shell; `python` is the daemon's.",
    }),
    hosts: hosts.meta({
      inputType: "string | readonly string[]",
      description: "`leader`, `all`, or host patterns.",
    }),
    env: z.preprocess(orAbsent, env).meta({
      description: "Variables on top of the daemon's.",
      unset: "none",
    }),
    memory: optional(memory).meta({
      description: "Limit for it and its children, on hosts with systemd: `8G`, or `25%`.",
      unset: "no limit",
    }),
    ports: z.preprocess(orAbsent, z.array(port, "a list of ports").default([])).meta({
      description: "Ports that the firewall covers like the daemon's.",
    }),
    startSeconds: count(10, 60).meta({
      description: "It counts as started when it has run for this long.",
    }),
  },
  "a mapping with command and hosts",
);

export type ServiceSettings = z.output<typeof service>;
export type Services = Readonly<Record<string, ServiceSettings>>;

export const servicesSettings = {
  services: z
    .record(z.string().refine(isServiceName, NAME_RULE), service, "a mapping of names to services")
    .refine((all) => Object.keys(all).length <= MAX_SERVICES, `at most ${MAX_SERVICES} services`)
    .prefault({})
    .meta({
      description:
        "The team's own programs beside the daemon, by name ([docs/operate/services.md](docs/operate/services.md)).",
      unset: "none",
    }),
};

export function runsOn({ hosts }: ServiceSettings, host: DeployHostPlan): boolean {
  return hosts === "leader" ? host.coordinator : matchesLimit(host.name, hosts);
}
