/** Sends hosts the user names and passwords in settings' URLs with `prepare`, and keeps them out of the state. */

import { hasLogin } from "../../../../hosts/logins";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { textOf } from "../../../fleet/resources/secretText";
import { type Feature } from "../../../fleet/run/hooks";
import { type Task } from "../../../fleet/run/task";
import { joinParts } from "../../../host/hostPart";
import { guestPart, recordPart } from "./part";

export const urlCredentialsFeature: Feature = async ({ config, plan, previous }) => {
  const { selfProvisioning } = config;
  // The proxy's login is left to components/features/machine/proxy, which sends it only to hosts that use the proxy.
  const logins = (config.logins ?? []).filter(({ setting }) => setting !== "proxy");
  const secret = config.identitySecret;
  const settings = [
    ...new Set(logins.map(({ setting }) => setting)),
    ...(hasLoginInEnvironment(plan) ? ["env"] : []),
  ];
  const replacesInputs = previous.mayHoldSecrets === true;
  const register = (tasks: readonly Task[]) =>
    Promise.resolve(tasks.map((task) => ({ ...task, logins, replacesInputs })));
  if (settings.length === 0) return replacesInputs ? { register } : {};
  const key = selfProvisioning && secret && logins.length > 0 && (await textOf(secret));
  // Guests need the logins too: the entry's voters pass them on. A host outside the plan is the guests' placeholder host.
  const isForGuests = (name: string) => plan.entry.includes(name) || !plan.hosts.has(name);
  return {
    part: ({ name, connection }) =>
      joinParts([
        recordPart(settings),
        ...(key && isForGuests(name) ? [guestPart(logins, connection.user, key)] : []),
      ]),
    register,
    outputs: () => Promise.resolve({ privateAddresses: settings }),
  };
};

function hasLoginInEnvironment({ hosts }: FleetPlan): boolean {
  return hosts
    .values()
    .some((host) => host.action === "deploy" && Object.values(host.environment).some(hasLogin));
}
