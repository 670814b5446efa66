/** The fleet's resources that the engine would delete at the end of this run. */

import type * as pulumi from "@pulumi/pulumi";
import { pathInFleet, resourcesOf } from "../../../fleet/placement";
import { nameInUrn } from "../../../fleet/record";
import { type Scope } from "../../../fleet/run/fleetConfig";
import { childrenOf } from "../../../fleet/resources/sdk";
import { resolveInput } from "../../../fleet/resources/source";
import { stackState } from "../../../fleet/resources/stackRun";

/** Auth keys that were used or replaced, and entries that only leave the state. Ordinary runs drop them all the time. */
const ROUTINE = /:TailnetKey::|::([^/]*\/)?forgotten /;

const below = (parent: pulumi.Resource): pulumi.Resource[] =>
  childrenOf(parent).flatMap((child) => [child, ...below(child)]);

/** Call it when all resources are registered. @returns their names */
export async function pendingDeletions({ parent, prefix }: Scope): Promise<string[]> {
  if (!parent) return [];
  const urns = await Promise.all(below(parent).map(({ urn }) => resolveInput(urn)));
  const registered = new Set(urns.map(({ value }) => pathInFleet(String(value))));
  return Object.keys(resourcesOf(await stackState(), prefix))
    .filter((urn) => !registered.has(pathInFleet(urn)) && !ROUTINE.test(urn))
    .map(nameInUrn);
}
