/** Logins in the addresses of settings: hosts get them with `prepare`, outside the state. */

import { hasLogin } from "../../../../hosts/logins";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { type Feature } from "../../../fleet/run/hooks";
import { textOf } from "../../../fleet/resources/secretText";
import { joinParts } from "../../../host/hostPart";
import { guestPart, recordPart } from "./part";

export const urlCredentialsFeature: Feature = async ({ config, plan, previous }) => {
  const { selfProvisioning } = config;
  // components/features/machine/proxy gives that login only to the hosts that use the proxy.
  const logins = (config.logins ?? []).filter(({ setting }) => setting !== "proxy");
  const secret = config.fleetSecret ?? config.identitySecret;
  const settings = [
    ...new Set(logins.map(({ setting }) => setting)),
    ...(hasLoginInEnvironment(plan) ? ["env"] : []),
  ];
  if (settings.length === 0) return {};
  const key = selfProvisioning && secret && logins.length > 0 && (await textOf(secret));
  // The placeholder of self-provisioned machines is not in the plan.
  const isForGuests = (name: string) => plan.entry.includes(name) || !plan.hosts.has(name);
  const replacesInputs = previous.hidesLogins !== true;
  return {
    part: ({ name, connection }) =>
      joinParts([
        recordPart(settings),
        ...(key && isForGuests(name) ? [guestPart(logins, connection.user, key)] : []),
      ]),
    register: (tasks) =>
      Promise.resolve(tasks.map((task) => ({ ...task, logins, replacesInputs }))),
    outputs: () => Promise.resolve({ privateAddresses: settings }),
  };
};

function hasLoginInEnvironment({ hosts }: FleetPlan): boolean {
  return [...hosts.values()].some(
    (host) => host.action === "deploy" && Object.values(host.environment).some(hasLogin),
  );
}
