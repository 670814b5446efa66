import { type Client } from "ssh2";
import { type Connection } from "../../hosts/plan/types";
import { clean } from "../shared/untrusted";
import { Budget } from "./budget";
import { type LoginOptions, withLogin } from "./dial";
import { makeDialContext, type DialContext } from "./dialContext";
import { execute, NoAnswer, type RemoteCommand, type RemoteResult } from "./exec";
import { DialFailure, Untrusted, type UnreachableKind } from "./failure";
import { DEADLINE } from "./limits";

export type RunResult =
  | ({ readonly ok: true; readonly milliseconds: number } & RemoteResult)
  | {
      readonly ok: false;
      /** `untrusted`: nothing was dialled. `no-answer`: logged in, but the command did not end. */
      readonly kind: UnreachableKind | "untrusted" | "no-answer";
      readonly reason: string;
      readonly milliseconds: number;
    };

export interface RunArgs extends RemoteCommand, LoginOptions {
  /** Milliseconds from the dial to the last byte. @default 10000 */
  readonly deadline?: number;
}

/** Runs one short command on one host, with the limits of a probe; never rejects. */
export async function runOnHost(
  connection: Connection,
  { command, stdin, isResident, deadline = DEADLINE, ...options }: RunArgs,
  context?: DialContext,
): Promise<RunResult> {
  const dialContext = context ?? makeDialContext();
  const budget = new Budget(deadline);
  try {
    const run = (client: Client) =>
      dialContext.scripts(
        () => execute(client, { command, stdin, isResident }, budget, deadline),
        budget,
      );
    const result = await withLogin(connection, dialContext, budget, run, options);
    return { ok: true, milliseconds: budget.spent, ...result };
  } catch (error) {
    const reason = clean((error as Error).message);
    const milliseconds = budget.spent;
    const kind =
      error instanceof Untrusted
        ? "untrusted"
        : error instanceof NoAnswer
          ? "no-answer"
          : error instanceof DialFailure
            ? error.kind
            : "closed";
    return { ok: false, kind, reason, milliseconds };
  } finally {
    if (!context) await dialContext.credentials.close();
  }
}
