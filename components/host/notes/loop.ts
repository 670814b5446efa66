/** Warns of training loops that the team runs itself, and of what they do without their protective variables. Pure. */

import { posix } from "node:path";
import { LOOP_GUARDS } from "../../ringrift/loopGuards";
import { type Facts } from "../facts";
import { teamName } from "../serviceNames";
import { type ReleasedService } from "../spec";
import { type Note } from "./note";

/** payload/agent/takeover/old_loops.py has the same. */
const LOOP = /(?<![\w.-])(master_loop\.py|scripts\.master_loop)(?![\w.-])/;

type Variables = Readonly<Record<string, string>>;

export const isLoop = (argv: readonly string[]): boolean => argv.some((word) => LOOP.test(word));

/** Returns whether a value works like the recommended one, as the loop reads it. */
function protects(name: string, value: string | undefined): boolean {
  if (value === undefined) return false;
  // An empty value leaves these switches on.
  if (name.startsWith("RINGRIFT_") && name.endsWith("_ENABLED")) return !["", "1"].includes(value);
  if (name.endsWith("_ENABLED")) return value.toLowerCase() !== "true";
  // This interval is counted from 1970; for the others, a million is never reached.
  const least = name === "RINGRIFT_CLUSTER_P2P_RECOVERY_INTERVAL" ? 4e9 : 1e6;
  return /^\d+$/.test(value) && Number(value) >= least;
}

/** Returns a warning such as `may replace the daemon; set A=1`, or undefined if the loop has all variables. */
export function loopDanger(variables: Variables): string | undefined {
  const open = Object.entries(LOOP_GUARDS).flatMap(([danger, guards]) => {
    const lacking = Object.entries(guards).filter(([name]) => !protects(name, variables[name]));
    return lacking.length === 0 ? [] : [{ danger, lacking }];
  });
  if (open.length === 0) return undefined;
  const settings = open.flatMap(({ lacking }) =>
    lacking.map(([name, value]) => `${name}=${value}`),
  );
  return `may ${open.map(({ danger }) => danger).join(", ")}; set ${settings.join(" ")}`;
}

type OwnLoop = NonNullable<Facts["ownLoops"]>[number];

/** Names what runs or restarts a loop. A process that belongs to one of the jobs is left out. */
export function loopNames(loops: readonly OwnLoop[]): string[] {
  const hasStarter = ({ role }: OwnLoop): boolean =>
    loops.some((other) => other.kind !== "process" && other.role === role);
  return loops
    .filter((one) => one.kind !== "process" || !hasStarter(one))
    .map(({ kind, id, role = "loop" }) => {
      const name = `${kind} ${kind === "launchd" ? posix.basename(id, ".plist") : id}`;
      return role === "loop" ? name : `${name} (loop ${role})`;
    });
}

/** Returns the commands that end a loop, or an empty text. The host lists the sentinel first. */
export const endingCommands = (loops: readonly OwnLoop[]): string =>
  loops.flatMap(({ stop = [] }) => stop).join("; ");

/**
 * Returns one note about all that runs a training loop outside `p2p:services`.
 * @param services those that the host is to run
 */
export function loopNotes(
  { ownLoops = [] }: Pick<Facts, "ownLoops">,
  services: readonly ReleasedService[] = [],
): Note[] {
  const ours = services.find(({ program }) => isLoop(program.argv));
  // A loop is found both as a process and as the job that starts it. The process has the true variables.
  const running = ownLoops.filter(
    ({ kind, role = "loop" }) => kind === "process" && role === "loop",
  );
  const [names, commands] = [loopNames(ownLoops), endingCommands(ownLoops)];
  if (names.length === 0) return [];
  const [danger] = (running.length > 0 ? running : ownLoops).flatMap(
    ({ variables }) => loopDanger(variables) ?? [],
  );
  const fate = ours
    ? `the service ${teamName(ours.name)} does not start until you stop and disable it`
    : `it is left alone, and may ${danger ? "kill daemons and " : ""}rent machines (docs/operate/services.md)`;
  const sentences = [
    `${names.join(" and ")} ${names.length > 1 ? "run" : "runs"} a training loop outside p2p:services: ${fate}`,
    "It does not move with the leader",
    "It rents and destroys machines with any provider's command or key that it finds: only a loop in p2p:services runs without them",
    ...(danger ? [`It ${danger}`] : []),
    ...(ownLoops.some(({ role }) => role === "watchdog")
      ? [
          "Unlike its watchdog, p2p-fleet does not restart a hung loop, but reports it with p2p:observer",
        ]
      : []),
    ...(commands ? [`To end it, run there: ${commands}`] : []),
  ];
  return [{ text: sentences.join(". "), short: `${sentences[0]}; --details says more` }];
}
