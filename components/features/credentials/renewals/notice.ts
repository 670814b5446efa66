/** Tells of credentials that a person has to renew. Pure. */

import { condition } from "../../../fleet/conditions/catalogue";
import { type Notice, notice, withAdvice } from "../../../fleet/conditions/notice";
import { byHand } from "../../../fleet/conditions/step";

const SECRET_EXPIRES = condition({
  code: "secret-expires",
  light: "yellow",
  alert: "SecretExpires",
  text: "A credential expires soon, or has expired.",
  remedy: "replace it as the reason says",
});

/** A credential is in the recap from this long before it expires. */
export const NOTICE_MS = 30 * 86_400_000;

export interface ExpiringCredential {
  readonly name: string;
  /** When it expires, in ISO 8601. It is missing if that is never, or unknown. */
  readonly end: string | null | undefined;
  readonly remedy: string;
  /** It has a successor already, and no run can see whether that is in use. So it does not make a run yellow. */
  readonly isReplaced?: boolean;
}

/** Returns a notice for each credential that expires soon. It names the day, so that it is the same in every run. */
export function renewalNotices(credentials: readonly ExpiringCredential[], now: string): Notice[] {
  return credentials.flatMap(({ name, end, remedy, isReplaced }): Notice[] => {
    const time = Date.parse(end ?? "");
    const left = time - Date.parse(now);
    // APIs in Go write the year 1 for "never".
    if (!(time > 0) || left > NOTICE_MS) return [];
    const day = new Date(time).toISOString().slice(0, 10);
    const reason = `${name} ${left > 0 ? "expires" : "expired"} on ${day}`;
    const renewal = isReplaced
      ? notice(SECRET_EXPIRES, `${reason}: ${remedy}`, "green")
      : withAdvice(
          notice(SECRET_EXPIRES, reason),
          `: ${remedy}`,
          byHand(`Renew ${name}: ${remedy}`),
        );
    return [{ ...renewal, isRenewal: true }];
  });
}
