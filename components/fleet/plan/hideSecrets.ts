/** Hides the digests of secrets, because more people can read a comment than the hosts' files. */

import { HIDDEN } from "../../../hosts/secrets";

/** Two kinds of secret files are named after a digest of their content, with which anybody could test guesses. */
export const withoutFileDigests = (text: string): string =>
  text.replace(/\b(cluster-token-|secret-env-)[0-9a-f]{8}\b/g, "$1*");

/** Also hides the digests of secrets, and of releases and services, which cover secrets. Commits have other lengths. */
export const withoutDigests = (text: string): string =>
  withoutFileDigests(text).replace(/\b([0-9a-f]{16}|[0-9a-f]{32}|[0-9a-f]{64})\b/g, HIDDEN);
