/** This package's version, and the format in which it stores a stack and a host. Pure. */

import * as z from "zod";
import { version } from "../../package.json";

export const VERSION: string = version;

/** Orders versions from the oldest on, such as `3.99.0` before `3.248.0`. */
export const compareVersions = (one: string, other: string): number =>
  one.localeCompare(other, "en", { numeric: true });

export const isOlder = (one: string, other: string): boolean => compareVersions(one, other) < 0;

/**
 * Raise it whenever an older version would misread or destroy something that this one stores. 0.1.0 wrote format 1,
 * 0.2.0 format 2 and 0.3.0 format 5, all without recording it.
 */
export const FORMAT = 7;

/** Every format keeps this record as it is, because older versions decide by it. The version may come from a host. */
export const writtenBySchema = z.object({
  version: z
    .string()
    .regex(/^\d[\w.+-]{0,39}$/)
    .nullable()
    .catch(null),
  format: z.int(),
});

export type WrittenBy = Readonly<z.infer<typeof writtenBySchema>>;

export const THIS_VERSION: WrittenBy = { version: VERSION, format: FORMAT };

/**
 * @param subject such as `the stack`
 * @param record its `writtenBy`, if it has one
 * @returns why this version must not change it; undefined if it may
 */
export function whyTooNew(subject: string, record: unknown): string | undefined {
  const found = writtenBySchema.safeParse(record).data;
  if (!found || found.format <= FORMAT) return undefined;
  const wanted =
    found.version === null ? "a newer p2p-fleet" : `p2p-fleet ${found.version} or newer`;
  return `${subject} has format ${found.format}, and p2p-fleet ${VERSION} knows formats up to ${FORMAT}: install ${wanted}`;
}

/** A release candidate or a build counts as its release. */
const releaseOf = (version: string): string => version.replace(/[^\d.].*/, "");

/**
 * Returns why a run of this version would be a downgrade, which it is within a format too; undefined if it is none.
 * Commands that install nothing, such as `fleet restart`, ask `whyTooNew` instead.
 */
export function whyDowngrade(subject: string, record: unknown): string | undefined {
  const found = writtenBySchema.safeParse(record).data?.version;
  const tooNew = whyTooNew(subject, record);
  if (tooNew || !found || !isOlder(releaseOf(VERSION), releaseOf(found))) return tooNew;
  return `${subject} was last changed by p2p-fleet ${found}, and this is ${VERSION}: install p2p-fleet ${found} or newer`;
}

/** Set to `true`, it lets one run be a downgrade. A stack of a newer format goes back by its saved state instead. */
export const DOWNGRADE_VARIABLE = "P2P_ALLOW_DOWNGRADE";

export function allowsDowngrade(environment: NodeJS.ProcessEnv = process.env): boolean {
  return ["1", "true"].includes(environment[DOWNGRADE_VARIABLE] ?? "");
}

/** Completes `whyTooNew` for a stack. */
export const STACK_ADVICE =
  "Nothing was changed. To go back to this version instead, see docs/operate/upgrade.md#going-back";
