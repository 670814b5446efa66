/** Defines `--for`, with which a printed command says which deploy it is for. */

import { InvalidArgumentError, Option } from "commander";

export interface ForOptions {
  readonly for?: string;
}

export function forOption(): Option {
  const description =
    "refuse if the voters have a later deploy than this; leave workers with one alone";
  return new Option("--for <deploy>", description).argParser((id) => {
    if (new Date(Date.parse(id) || 0).toISOString() === id) return id;
    throw new InvalidArgumentError("A deploy's ID is its `at` in fleet status --history --json.");
  });
}
