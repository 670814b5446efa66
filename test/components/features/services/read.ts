import { servicesPart } from "../../../../components/features/services/part";
import {
  type Services,
  servicesSettings,
} from "../../../../components/fleet/settings/features/services";
import {
  renderActivate,
  type RenderOptions,
  renderPrepare,
} from "../../../../components/host/render";
import { type DeployHostPlan } from "../../../../hosts/plan/types";

export const readServices = (value: unknown): Services => servicesSettings.services.parse(value);

/** What a host is sent with these entries of `p2p:services`. */
export function specsWith(host: DeployHostPlan, value: unknown, more: Partial<RenderOptions> = {}) {
  const parts = [servicesPart(readServices(value), host)];
  const options = { inventory: null, clusterToken: null, parts, ...more };
  return { prepare: renderPrepare(host, options), activate: renderActivate(host, options) };
}
