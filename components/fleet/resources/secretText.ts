/** Reads the plain text of secret settings, for the decisions that need it. */

import { createHmac } from "node:crypto";
import * as pulumi from "@pulumi/pulumi";

export function textOf(secret: pulumi.Output<string>): Promise<string> {
  return new Promise((resolve) => {
    pulumi.unsecret(secret).apply(resolve);
  });
}

/**
 * Returns the secret's text, and a digest that is keyed with the secret itself, so that it reveals nothing.
 * @param purpose is mixed into the digest, so that each use of the same secret gets a different one
 */
export async function keyedSecret(
  secret: pulumi.Output<string>,
  purpose: string,
): Promise<{ readonly text: string; readonly digest: string }> {
  const text = await textOf(secret);
  const digest = createHmac("sha256", text).update(purpose).digest("hex").slice(0, 32);
  return { text, digest };
}
