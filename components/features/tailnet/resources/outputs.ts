/** Makes the tailnet's outputs from what a run has registered, revoked and decided. */

import * as pulumi from "@pulumi/pulumi";
import { type TailnetState } from "../../../fleet/state/tailnet";
import { type PolicyDecision } from "../decidePolicy";
import { type KeyRevocation } from "./keyRevocation";
import { type Registered } from "./register";

/** Outputs besides those of the hosts. */
export interface TailnetOutputs {
  readonly tailnet: TailnetState;
  /** The newest key of each class, for start scripts. It is a secret. */
  readonly startKeys: pulumi.Output<Record<string, string>>;
}

export async function tailnetOutputs(
  previous: TailnetState,
  registered: Registered | undefined,
  revocation: KeyRevocation,
  decision: PolicyDecision | null,
): Promise<TailnetOutputs> {
  const isPreview = pulumi.runtime.isDryRun();
  const registeredKeys = (await registered?.keys.registeredClassKeys()) ?? [];
  const newest = registeredKeys.filter(
    ({ key, expires }) => key.isNewest && (isPreview || expires),
  );
  const keys = newest.map(({ key, resource }) => [key.class, resource.key] as const);
  const classKeys = [
    ...registeredKeys.map(({ key, expires, id }) => ({
      class: key.class,
      generation: key.generation,
      id,
      expires,
    })),
    ...revocation.unrevoked,
  ];
  const state = decision && "memory" in decision ? decision.memory : null;
  return {
    tailnet: {
      joinKeys: registered?.keys.hosts() ?? [],
      classKeys,
      ...(classKeys.length > 0 && { startGeneration: revocation.generation }),
      policy: state ?? previous.policy,
      dns: registered?.dns?.memory ?? null,
    },
    startKeys: pulumi.secret(pulumi.all(Object.fromEntries(keys))),
  };
}
