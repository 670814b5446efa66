/** Makes probes and `prepare` use `p2p:proxy`. The proxy's login is sent to the host, but stays out of the state. */

import { ConfigError } from "../../../fleet/resources/config";
import { textOf } from "../../../fleet/resources/secretText";
import { type FleetConfig } from "../../../fleet/run/fleetConfig";
import { type Feature } from "../../../fleet/run/hooks";
import { type Task } from "../../../fleet/run/task";
import {
  fleetAddresses,
  proxyOf,
  type ProxyRequest,
  readProxyLogins,
} from "../../../host/proxy/proxy";

const WRONG_LOGINS =
  "p2p:proxyLogins: expected addresses such as http://user:password@proxy.example.com:3128, separated by spaces";

export const proxyFeature: Feature = async ({ config, plan }) => {
  const others = readProxyLogins(config.proxyLogins ? await textOf(config.proxyLogins) : "");
  if (others === undefined) throw new ConfigError(WRONG_LOGINS);
  const fleet = fleetAddresses(plan);
  const settings = {
    proxy: config.proxy,
    noProxy: [...config.noProxy, ...controlServer(config).filter((host) => fleet.includes(host))],
    logins: [...(config.logins ?? []).filter(({ setting }) => setting === "proxy"), ...others],
  };
  return {
    extend: (options) => ({ ...options, proxy: (host) => proxyOf(host, settings) }),
    register: (tasks) => Promise.resolve(tasks.map((task) => withProxy(task, fleet))),
  };
};

/** Returns the host name of the tailnet's control server, which the team may run on a host of the fleet. */
function controlServer({ tailnet }: FleetConfig): string[] {
  const url = tailnet?.loginServer;
  return url && URL.canParse(url) ? [new URL(url).hostname] : [];
}

const DEFAULT: ProxyRequest = { use: "system", setting: "p2p:proxy", noProxy: [] };

function withProxy(task: Task, fleet: readonly string[]): Task {
  const { prepare, facts, target, logins } = task;
  const request = target?.request.proxy ?? (facts?.proxy ? DEFAULT : undefined);
  if (request === undefined || prepare.spec.state !== "present") return task;
  const { login, ...proxy } = request;
  return {
    ...task,
    prepare: { ...prepare, spec: { ...prepare.spec, proxy: { ...proxy, fleet } } },
    logins: login ? [...(logins ?? []), { ...login, setting: "proxy" }] : logins,
  };
}
