/** Warns about secrets in the inventory, because it is committed to a repository. */

import { type Report } from "../finding";
import { secretsIn } from "../secrets";

/** Checks every text of the file; the message never contains the value. */
export function secretRules(root: unknown): Report[] {
  return secretsIn(root).map(({ path }) => ({
    code: "secret-in-file",
    path,
    message: "looks like a secret, and this file is in a repository",
    hint: "remove it, replace the secret with a new one, and set that with pulumi config set --secret",
  }));
}
