/** Says what happens to the team's own part of the tailnet's policy. Only a preview can read that, so each case is named. Pure. */

import { type Change } from "../../fleet/common/planTypes";
import { type Declaration } from "./types";

const DEFAULT_RULE =
  "the default rule that allows everything is replaced by rules that leave out the fleet's tags";
const PREVIEW = "fleet preview says who loses access";

function managedPolicy(declaration: Declaration | undefined) {
  const policy = declaration?.settings.tailnet?.policy;
  return policy?.manage && declaration?.hasVoters ? policy : undefined;
}

export function teamPolicyChanges(before: Declaration | undefined, after: Declaration): Change[] {
  const [old, now] = [managedPolicy(before), managedPolicy(after)];
  const change = (text: string, ...lines: string[]): Change[] => [
    { name: "your part of the tailnet's policy", text, lines },
  ];
  if (!now) return old ? change("stays as it is, like the fleet's entries") : [];
  const { base, existing } = now;
  if (base !== null && existing === "overwrite" && !(old?.base && old.existing === existing))
    return change(`${base} replaces it, with any default rule and edits by hand`, PREVIEW);
  if (!old)
    return change(
      base === null ? DEFAULT_RULE : `${base} replaces the default policy, which allows everything`,
      existing === "refuse"
        ? "if you have edited the policy, nothing is written until you set policy.existing"
        : "if you have edited the policy, your rules stay, except one that allows everything",
      PREVIEW,
    );
  if (old.base === null && base !== null) return change(`${base} replaces it`, PREVIEW);
  return old.base !== null && base === null
    ? change(`stays as it is, and no longer follows ${old.base}`)
    : [];
}
