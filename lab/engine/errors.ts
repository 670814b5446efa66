/** Exit codes of the real CLI that this engine uses. */
export const ExitCode = {
  ok: 0,
  failed: 1,
  usage: 2,
  stackNotFound: 6,
  changesFound: 7,
  cancelled: 8,
} as const;

/** A user's mistake or an external problem. Its message is shown without a stack trace. */
export class EngineError extends Error {
  constructor(
    message: string,
    readonly exitCode: number = ExitCode.failed,
  ) {
    super(message);
    this.name = "EngineError";
  }
}

/** A feature of Pulumi that this engine does not have; the message names it. */
export class Unsupported extends EngineError {
  constructor(feature: string, instead = "use the Pulumi CLI (PULUMI_ENGINE=pulumi)") {
    super(`the embedded engine does not support ${feature}; ${instead}`);
    this.name = "Unsupported";
  }
}

/** The message of anything that was thrown. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
