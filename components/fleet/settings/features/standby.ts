/** `p2p:standby` says whether a voter keeps a copy of the leader's data, and may name it. */

import * as z from "zod";
import { type FleetPlan } from "../../../../hosts/plan/types";
import { suggestFrom } from "../../../../hosts/suggestions";
import { count, flag, isOff, mapping, optional, orAbsent, text } from "../kinds";
import { patternList, size } from "./copies";

const HOST = "the name of a host";
const EITHER = `${HOST}, a mapping, or false`;
const NAME = /^\w[\w.-]*$/;
/** These patterns and the built-in ones together have to fit the limit of a rule. */
const MAX_PATTERNS = 10;

const patterns = z.preprocess(
  orAbsent,
  patternList(/^(models|data)\/./, "a pattern below models/ or data/")
    .max(MAX_PATTERNS, `a list of up to ${MAX_PATTERNS} patterns`)
    .default([]),
);

const standby = mapping(
  {
    host: optional(text(NAME, HOST)).meta({
      description: "A voter that does not train.",
      unset: "a run chooses",
    }),
    interval: count(60, 86_400).meta({ description: "Seconds between two copies." }),
    maxAge: count(600, 604_800).meta({ description: "Seconds after which the copy is stale." }),
    generations: count(24, 1000).meta({
      description: "Generations of the databases that are kept, one for each hour with a change.",
    }),
    keepDays: count(14, 3650).meta({
      description: "How many days the standby keeps a file after it has vanished from the leader.",
    }),
    games: flag(true).meta({
      description: "Keep `data/games/canonical_*.db`, in the room that the other files leave.",
    }),
    databases: patterns.meta({ description: "Patterns for further SQLite databases." }),
    files: patterns.meta({ description: "Patterns for further files, without generations." }),
    archives: z
      .preprocess(
        orAbsent,
        z.array(text(/^\//, "an absolute path"), "a list of absolute paths").optional(),
      )
      .meta({
        description: "Folders that need no copy. Runs do not warn of the `storage_paths` in them.",
        unset: "none",
      }),
    maxDatabase: size("1G").meta({
      description: "A database above this size is not copied, unless it holds games.",
    }),
  },
  EITHER,
).refine(({ interval, maxAge }) => maxAge >= 2 * interval, {
  path: ["maxAge"],
  error: "at least twice the interval",
});

export type StandbySettings = z.output<typeof standby>;

/** Describes the standby of a run. Either `p2p:standby` names it, or a run has chosen it. */
export type Standby = StandbySettings & { readonly host: string; readonly isChosen: boolean };

/** A move of the leader copies by these settings if there is no standby. */
export const WITHOUT_STANDBY = standby.parse({});

/** Returns the host that the setting's short form names. The words for on and off name none. */
export const namedStandby = (given: unknown): string | undefined =>
  typeof given === "string" && !/^(true|false|on|off)$/.test(given) ? given : undefined;

const word = z
  .union([z.boolean(), text(NAME, HOST)])
  .transform((given) => (isOff(given) ? null : standby.parse({ host: namedStandby(given) })));

export const standbySettings = {
  standby: z.union([word, standby], EITHER).prefault({}).meta({
    description:
      "The voter that keeps a copy of the leader's data: its name, a mapping, or `false` for none. It can replace a leader that is lost ([docs/operate/standby.md](docs/operate/standby.md)).",
    unset: "a run chooses a voter",
  }),
};

/** Returns why this host is of no use as the standby, or undefined if it is fit. */
export function whyNoStandby(name: string, plan: FleetPlan): string | undefined {
  const host = plan.hosts.get(name);
  if (!host) {
    const { hint } = suggestFrom([...plan.hosts.keys()])(name);
    return `the inventory has no host ${name}${hint === undefined ? "" : `. ${hint}`}`;
  }
  if (host.action !== "deploy") return `${name} is not deployed, so no host keeps a copy`;
  if (host.coordinator) return `${name} leads, so no host keeps a copy; name another voter`;
  if (!plan.voters.effective.includes(name))
    return `${name} is not an effective voter, so it cannot take over; name a voter`;
  if (host.trains)
    return `${name} trains, and a move would have to wait for its job; set training_enabled: false for it, or name another voter`;
  return undefined;
}
