/**
 * The canary and the voters restart in a row, so they decide how long a run takes. Other hosts have time to spare, and
 * share the controller and the repository with them. So their commands wait until such a host's turn has begun.
 * Example: w2 is prepared once the canary w1 is told to restart, and restarts once the first voter is.
 * Rules: components/fleet/rollout/README.md#a-bad-commit-then-a-good-one
 */

/** Nobody waits longer, so that a long download or a wait for the quorum holds up no other host. */
const LONGEST_MS = 3000;

export class HeadStart {
  private readonly ended = Promise.withResolvers<void>();
  private timer: NodeJS.Timeout | undefined;

  readonly end = (): void => this.ended.resolve();

  async wait(): Promise<void> {
    this.timer ??= setTimeout(this.end, LONGEST_MS);
    await this.ended.promise;
    clearTimeout(this.timer);
  }
}
