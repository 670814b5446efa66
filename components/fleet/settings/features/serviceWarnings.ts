/** Warns of entries of `p2p:services` that are valid, but probably not what was meant. Pure. */

import { type DeployHostPlan, type FleetPlan } from "../../../../hosts/plan/types";
import { isSecret } from "../../../../hosts/secrets";
import { suggestFrom } from "../../../../hosts/suggestions";
import { isLoop, loopDanger } from "../../../host/notes/loop";
import { uselessPatterns } from "../../common/limit";
import { runsOn, type Services, type ServiceSettings } from "./services";

export function hostsOf(service: ServiceSettings, plan: FleetPlan): DeployHostPlan[] {
  return [...plan.hosts.values()].filter(
    (host): host is DeployHostPlan => host.action === "deploy" && runsOn(service, host),
  );
}

/** Returns the warnings that need no probe. */
export function serviceWarnings(services: Services, plan: FleetPlan): string[] {
  return Object.entries(services).flatMap(([name, service]) =>
    [...aboutHosts(service, plan), ...aboutSecrets(service), ...aboutLoop(service, plan)].map(
      (text) => `p2p:services.${name}${text}`,
    ),
  );
}

function aboutHosts({ hosts }: ServiceSettings, plan: FleetPlan): string[] {
  if (hosts === "leader")
    return plan.coordinator === null ? [".hosts: the fleet has no leader, so it runs nowhere"] : [];
  const names = [...plan.hosts.keys()];
  return uselessPatterns(hosts, names).map((pattern) => {
    const { hint = "It takes leader, all, or host patterns." } = suggestFrom([
      ...names,
      "leader",
      "all",
    ])(pattern);
    return `.hosts: ${JSON.stringify(pattern)} matches no host. ${hint}`;
  });
}

function aboutSecrets({ command, env }: ServiceSettings): string[] {
  const places = [
    ...(command.some((word) => isSecret("", word)) ? ["command"] : []),
    ...Object.entries(env).flatMap(([key, value]) => (isSecret(key, value) ? [`env.${key}`] : [])),
  ];
  return places.map(
    (place) =>
      `.${place}: looks like a secret, which previews and the state show in clear; move it to p2p:secretEnv`,
  );
}

function aboutLoop(service: ServiceSettings, plan: FleetPlan): string[] {
  if (!isLoop(service.command)) return [];
  const hosts = hostsOf(service, plan);
  const dangers = hosts.flatMap(
    (host) => loopDanger({ ...host.environment, ...service.env }) ?? [],
  );
  return [
    ...[...new Set(dangers)].map((danger) => `: this training loop ${danger} in its env`),
    ...(hosts.length > 1
      ? [`.hosts: ${hosts.length} hosts would run the training loop; write leader`]
      : []),
  ];
}
