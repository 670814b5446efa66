/** Which key exchanges a login offers, and what to say if one fails. */

import { type Algorithms, type KexAlgorithm } from "ssh2";
import { DialFailure } from "./failure";

/** Logins carry the fleet's secrets, which a recording must not give away to a later quantum computer. */
const POST_QUANTUM = "mlkem768x25519-sha256";

/** This is as strong as Curve25519, but quicker: for that, ssh2 encodes and decodes each key with OpenSSL. */
const QUICK = "ecdh-sha2-nistp256";

const PREFERRED = [POST_QUANTUM, QUICK] as KexAlgorithm[];

/** A host that has neither of the preferred ones picks from the rest of ssh2's list. */
export const EXCHANGES: Algorithms["kex"] = { remove: PREFERRED, prepend: PREFERRED, append: [] };

/** @param why ssh2's message, which is all that tells its errors apart */
export function exchangeFailed(why: string): DialFailure {
  const remedy = why.includes("no matching key exchange algorithm")
    ? `; add ${POST_QUANTUM} (OpenSSH 9.9 or newer) or curve25519-sha256 to KexAlgorithms in the host's sshd_config`
    : "";
  return new DialFailure("closed", `the key exchange failed: ${why}${remedy}`);
}
