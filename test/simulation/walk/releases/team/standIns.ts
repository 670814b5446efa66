/**
 * Replaces what lies outside the CLI: SSH, Pulumi, git, the password's prompt and the clock. Import this before any
 * module of the product, which would otherwise keep the real ones.
 */

import { type TimerOptions } from "node:timers";
import type * as timers from "node:timers/promises";
import { type launchProgram } from "../../../../../cli/shared/pulumiRuns/runProgram";
import { type Connector } from "../../../../../components/host/connector";
import { type Commits } from "./commits";

export interface Outside {
  readonly hosts: Connector;
  readonly commits: Commits;
  readonly password: string;
  readonly launchProgram: typeof launchProgram;
  readonly runPulumi: (args: readonly string[]) => string;
  readonly sleep: (milliseconds: number) => void;
}

let outside: Outside;

export function standIn(given: Outside): void {
  outside = given;
}

jest.mock("../../../../../components/host/sshConnector", () => ({
  sshConnector: () => outside.hosts,
  withSsh: (work: (connector: Connector) => unknown) => work(outside.hosts),
  withConnectionPool: (work: () => unknown) => work(),
  reportWaitsTo: () => undefined,
}));

jest.mock("../../../../../cli/shared/pulumiRuns/runProgram", () => ({
  launchProgram: (...given: Parameters<typeof launchProgram>) => outside.launchProgram(...given),
}));

jest.mock("../../../../../cli/shared/stack/pulumi", () => ({
  ...jest.requireActual<object>("../../../../../cli/shared/stack/pulumi"),
  runPulumi: (args: readonly string[]) => outside.runPulumi(args),
}));

jest.mock("../../../../../cli/shared/terminal/confirm", () => ({
  ...jest.requireActual<object>("../../../../../cli/shared/terminal/confirm"),
  askPassword: () => Promise.resolve(outside.password),
}));

jest.mock("../../../../../components/shared/gitClone", () => ({
  ...jest.requireActual<object>("../../../../../components/shared/gitClone"),
  Clone: function Clone(url: string) {
    return outside.commits.clone(url);
  },
  lacksCommit: (_: string, commit: string) => Promise.resolve(!outside.commits.find(commit)),
  listFiles: (_: string, commit: string) => Promise.resolve(outside.commits.listing(commit)),
}));

jest.mock("node:timers/promises", () => {
  const real = jest.requireActual<typeof timers>("node:timers/promises");
  return {
    ...real,
    setTimeout(milliseconds: number, value?: unknown, options?: TimerOptions) {
      // Such a timer only limits other work, and nobody waits for it.
      if (options?.ref === false) return real.setTimeout(milliseconds, value, options);
      outside.sleep(milliseconds);
      return real.setTimeout(0, value, options);
    },
  };
});
