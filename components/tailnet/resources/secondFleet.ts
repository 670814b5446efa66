/** Keeps a second fleet from changing what holds for the whole tailnet. */

import { warn } from "../../fleet/plan/resources/previewLog";
import { fleetsIn } from "../otherFleets";
import { type TailnetSurvey } from "../survey";
import { type TailnetContext } from "./policy";

/**
 * Drops `policy.base` and `dns` from the settings of a fleet with an ID, if the tailnet has a fleet without one. They
 * were probably copied from that fleet. A stack that manages one of them already keeps it.
 */
export function withoutTailnetWideSettings(
  context: TailnetContext,
  survey: TailnetSurvey,
): TailnetContext {
  const { plan, settings, previous } = context;
  const isSecond =
    plan.fleetId !== undefined && fleetsIn(survey).some(({ fleetId }) => fleetId === undefined);
  if (!isSecond) return context;
  const base = previous.policy?.base ? settings.policy.base : null;
  const dns = previous.dns ? settings.dns : null;
  const reason =
    "is ignored, because it would also change the fleet without a p2p:fleetId; set it in that fleet's stack";
  if (base !== settings.policy.base) warn(`p2p:tailnet.policy.base ${reason}`);
  if (dns !== settings.dns) warn(`p2p:tailnet.dns ${reason}`);
  return { ...context, settings: { ...settings, dns, policy: { ...settings.policy, base } } };
}
