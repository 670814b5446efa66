/** Reports a user's mistake. It is printed without a stack trace, and the exit code is 2. */
export class UsageError extends Error {
  override readonly name = "UsageError";
  constructor(
    message: string,
    readonly hint?: string,
  ) {
    super(message);
  }
}
