/** Finds the hosts that a run leaves out, by `P2P_LIMIT`, `--target` or `--exclude`, or because of a mistake. */

import * as pulumi from "@pulumi/pulumi";
import { isLeftOutBy } from "../common/engineCommand";
import { NO_HOST, reachOf } from "../common/partialRun";
import { type LastHost, wasDeployed } from "../run/dropped";
import { type Scope } from "../run/fleetConfig";
import { type ResourceTest, PartialRun } from "../run/leftOut";
import { valueOf } from "./engineRecord";
import { engineCommand } from "./stackRun";

const COMMAND = "p2p:components:P2pHost$command:remote:Command";

interface Hosts {
  /** The hosts of this stack's plan. */
  readonly planned: readonly string[];
  readonly last: Readonly<Record<string, LastHost>>;
  /** A mistake in the inventory would harm these hosts. @default none */
  readonly spared?: readonly string[];
}

/**
 * Finds the hosts that this run leaves out.
 * @returns the run, and `p2p:limit` without the hosts that the engine leaves out
 */
export async function findPartialRun(
  { limit, scope }: { readonly limit: readonly string[]; readonly scope: Scope },
  { planned, last, spared = [] }: Hosts,
): Promise<{ partial: PartialRun; limit: readonly string[] }> {
  const test = await resourceTest(scope);
  const hosts = [...new Set([...planned, ...Object.keys(last)])].sort();
  const reach = reachOf(hosts, limit, (host, phase) => test(COMMAND, `${host}-${phase}`));
  const running = reach.leftOut.filter((host) => wasDeployed(last[host]));
  const leftOut = [...new Set([...running, ...spared])].sort();
  return { partial: new PartialRun(leftOut, test, spared), limit: reach.limit };
}

/**
 * Returns the `--limit` for a suggested command that repeats this run's override flags. After `--target` or `--exclude`
 * it matches no host, because those select resources, which a limit cannot express.
 */
export function overrideLimit(limit: readonly string[]): readonly string[] {
  return engineCommand().selection ? [NO_HOST] : limit;
}

async function resourceTest({ parent, prefix }: Scope): Promise<ResourceTest> {
  const { selection } = engineCommand();
  if (selection === undefined) return () => false;
  const urn = (await valueOf(pulumi.createUrn("NAME", "TYPE", parent))) ?? "";
  const head = urn.replace(/TYPE::NAME$/, "");
  return (type, name) => isLeftOutBy(selection, `${head}${type}::${prefix}${name}`);
}
