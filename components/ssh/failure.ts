import { singleLine } from "../shared/untrusted";

/** How a connection was turned away, if a limit could have done it: by a firewall, or by sshd before its banner. */
export type Rejection = "refused" | "dropped" | "busy";

/**
 * Why the operator's key is of no use: its certificate has expired, the login needs what only `ssh` can do, or the
 * tailnet's policy decides instead.
 */
export type KeyFault = "expired" | "needs-ssh" | "tailscale-ssh";

/** Begins the reason of `host-key-changed`. The recap keeps only the reason, so its readers look for this. */
export const KEY_CHANGED = "the host key has changed";

/** Why a host could not be reached. The message is one line for operators, without secrets. */
export class DialFailure extends Error {
  override readonly name = "DialFailure";
  constructor(
    readonly kind: UnreachableKind,
    reason: string,
    /** True if the connection was closed before any data, as a busy sshd does. */
    readonly mayRetry = false,
    readonly rejection: Rejection | null = null,
    readonly keyFault?: KeyFault,
  ) {
    // It may quote the server.
    super(singleLine(reason));
  }

  /** Creates a failure that a firewall's limit on new connections may have caused. */
  static rejected(kind: "refused" | "timed-out", reason: string): DialFailure {
    return new DialFailure(kind, reason, false, kind === "refused" ? "refused" : "dropped");
  }

  static loginRefused(reason: string, keyFault: KeyFault | undefined): DialFailure {
    return new DialFailure("login-refused", reason, false, null, keyFault);
  }

  /** Returns the same failure as one of the jump host. */
  at(place: string): DialFailure {
    return new DialFailure(this.kind, `${place}: ${this.message}`, false, null, this.keyFault);
  }
}

/** Thrown if a required host key is not pinned, so that no connection is made. */
export class Untrusted extends Error {
  override readonly name = "Untrusted";
}

/** Thrown if the host keeps responding but did not finish in the longest time: it is busy, not broken. */
export class TooSlow extends Error {
  override readonly name = "TooSlow";
  /** @param longest milliseconds */
  constructor(longest: number) {
    super(`answers, but was not done within ${seconds(longest)}`);
  }
}

/** Formats a time as `4 s` or `0.5 s`. */
export function seconds(milliseconds: number): string {
  return `${Math.round(milliseconds / 100) / 10} s`;
}

/** The stage at which a login failed. */
export type UnreachableKind =
  | "unresolved"
  | "refused"
  | "timed-out"
  | "stalled"
  | "login-refused"
  | "host-key-changed"
  | "closed";
