/** `p2p:env` and `p2p:requirements` have what a team adds to its daemons and their jobs. */

import * as z from "zod";
import { hasControlCharacter } from "../../../../hosts/fields";
import { expectedName, expectedValue } from "../../../../hosts/variables";
import { type Requirements } from "../../../host/spec";

const name = z.string().superRefine((text, context) => {
  const expected = expectedName(text);
  if (expected !== undefined) context.addIssue(expected);
});

const value = z.unknown().transform((given, context): string => {
  const expected = expectedValue(given);
  if (expected !== undefined) context.addIssue(expected);
  return String(given);
});

export const env = z.record(name, value, "a mapping of variable names to values").prefault({});

const EXPECTED = "the relative path of a requirements file in the checkout, or a list of packages";
const PACKAGE = "a package such as numpy>=2 (pip's options belong in a requirements file)";

function isInCheckout(path: string): boolean {
  return !/^[/~[{-]/.test(path) && !path.split("/").includes("..") && !hasControlCharacter(path);
}

function isPackage(text: string): boolean {
  // Encrypted, for a command that runs without the passphrase.
  if (text === "[secret]") return true;
  return /^[A-Za-z0-9]/.test(text) && !/\s--?[a-z]|\\$/.test(text) && !hasControlCharacter(text);
}

export const requirements = z
  .union(
    [
      z.string().refine(isInCheckout, EXPECTED),
      z.array(z.string(PACKAGE).trim().refine(isPackage, PACKAGE)),
    ],
    EXPECTED,
  )
  .optional()
  .transform((given): Requirements | null => {
    if (given === undefined || given.length === 0) return null;
    return typeof given === "string" ? { file: given } : { list: given };
  });

export const jobsSettings = {
  env: env.meta({
    description:
      "Environment variables of every daemon and its jobs: [docs/operate/jobs.md](docs/operate/jobs.md).",
    unset: "none",
  }),
  requirements: requirements.meta({
    description:
      "Python packages for jobs: a requirements file in the checkout, or a list ([docs/operate/jobs.md](docs/operate/jobs.md)).",
    unset: "none",
  }),
};
