/** The client that a start script downloads from a voter, and pins by its SHA-256. */

import { readSource } from "../../host/sources";

/**
 * The client's versions, oldest first. Templates keep their pin for months, so voters serve every version, and none is
 * ever edited.
 */
export const CLIENT_VERSIONS = ["payload/start/join_client_1.py"] as const;

/**
 * @param root PEM of the certificate that the client trusts
 * @returns the text of each version, oldest first
 */
export function joinClients(root: string): string[] {
  return CLIENT_VERSIONS.map((path) => `${readSource(path)}\nROOT = ${JSON.stringify(root)}\n`);
}
