import { certificateOf } from "../relay/logins";

/**
 * Derives the certificates and keys for the direct path from the fleet's secret.
 * @returns PEM, in the order of the secret's lines: a forwarder serves the one whose line its peer signs with
 */
export async function certificatesOf(secret: string): Promise<string> {
  const lines = secret.split("\n").map((line) => line.trim());
  const issued = await Promise.all(
    lines.filter((line) => line !== "").map((line) => certificateOf(line, "direct")),
  );
  return issued.map(({ certificate, key }) => certificate + key).join("");
}
