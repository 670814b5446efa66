import { certificateOf } from "../relay/logins";

/**
 * Certificates and keys for the direct path, derived from the fleet's secret.
 * @returns PEM, in the order of the secret's lines: a forwarder serves the one whose line its peer signs with
 */
export function certificatesOf(secret: string): string {
  const lines = secret.split("\n").map((line) => line.trim());
  return lines
    .filter((line) => line !== "")
    .map((line) => certificateOf(line, "direct"))
    .map(({ certificate, key }) => certificate + key)
    .join("");
}
