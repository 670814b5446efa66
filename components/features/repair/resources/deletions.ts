/**
 * Pulumi deletes the resources that a run no longer registers, but a pass of `fleet repair` must delete none. This
 * finds them, so that the pass can fail its run, which makes Pulumi keep them.
 * Example: An `up` has failed before it deleted a removed host's tunnel. A pass names it, and leaves it to an `up`.
 * Rules: components/features/repair/README.md
 */

import type * as pulumi from "@pulumi/pulumi";
import { pathInFleet, resourcesOf } from "../../../fleet/common/placement";
import { nameInUrn } from "../../../fleet/common/record";
import { childrenOf } from "../../../fleet/resources/sdk";
import { resolveInput } from "../../../fleet/resources/source";
import { stackState } from "../../../fleet/resources/stackRun";
import { type Scope } from "../../../fleet/run/fleetConfig";

/** Matches the routine deletions, which do not count: used or replaced auth keys, and entries that only leave the state. */
const ROUTINE = /:TailnetKey::|::([^/]*\/)?forgotten /;

const below = (parent: pulumi.Resource): pulumi.Resource[] =>
  childrenOf(parent).flatMap((child) => [child, ...below(child)]);

/** Returns the names of the resources that would be deleted. Call it only after all resources are registered. */
export async function pendingDeletions({ parent, prefix }: Scope): Promise<string[]> {
  if (!parent) return [];
  const urns = await Promise.all(below(parent).map(({ urn }) => resolveInput(urn)));
  const registered = new Set(urns.map(({ value }) => pathInFleet(String(value))));
  return Object.keys(resourcesOf(await stackState(), prefix))
    .filter((urn) => !registered.has(pathInFleet(urn)) && !ROUTINE.test(urn))
    .map(nameInUrn);
}
