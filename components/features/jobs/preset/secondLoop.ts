/** Decides whether the loop of `p2p:ringrift` may start in a fleet that has a loop of the team's own. Pure. */

import { type PresetValue } from "../../../fleet/settings/preset";
import { type Facts } from "../../../host/facts";
import { endingCommands, loopNames } from "../../../host/notes/loop";
import { LOOP_NAME } from "../../../ringrift/loop";
import { hostList } from "../../../shared/hostList";

const SHOWN_HOSTS = 5;

type Seen = ReadonlyMap<string, Pick<Facts, "ownLoops" | "teamServices"> | undefined>;

export interface SecondLoop {
  /** False if our loop runs already: a run does not stop it for a loop that somebody has added. */
  readonly isHeld: boolean;
  /** Says what is wrong. `reason` adds the remedy. */
  readonly fact: string;
  readonly reason: string;
  /** The commands that end the loop on the first host that has told them. */
  readonly ending?: { readonly host: string; readonly commands: string };
}

/**
 * Returns whether the loop's command comes from the preset. Only that loop is held back: a team that has written the
 * command has asked for its loop.
 */
export function suppliesLoop(origins: readonly PresetValue[] = []): boolean {
  const command = ["services", LOOP_NAME, "command"].join();
  return origins.some(({ path, from }) => from === "ringrift" && path.join() === command);
}

/** Returns undefined if no probed host has a loop of the team's own. */
export function secondLoop(seen: Seen): SecondLoop | undefined {
  const hosts = [...seen].flatMap(([name, facts]) => (facts?.ownLoops?.length ? [name] : []));
  if (hosts.length === 0) return undefined;
  const isHeld = !seen.values().some((facts) => facts?.teamServices?.[LOOP_NAME]?.wanted);
  const state = isHeld ? "is not started, because there is" : "runs beside";
  const [ending] = hosts.sort().flatMap((host) => {
    const loops = seen.get(host)?.ownLoops ?? [];
    const commands = endingCommands(loops);
    return commands ? { host, commands, names: loopNames(loops).join(" and ") } : [];
  });
  const how = ending ? `. To end ${ending.names}, run on ${ending.host}: ${ending.commands}` : "";
  const fact = `the training loop of p2p:ringrift ${state} a loop of your own on ${hostList(hosts, SHOWN_HOSTS)}`;
  return {
    isHeld,
    fact,
    reason: `${fact}: stop and disable yours, or set p2p:ringrift to {loop: false}${how}`,
    ending,
  };
}
