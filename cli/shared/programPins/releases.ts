/** Reads versions and checksums from what vendors and mirrors publish. Pure. */

import { compareVersions } from "../../../components/shared/version";

/** Returns whether a text is a release's version. Pre-releases have a suffix, such as `-rc.0` or `-RC.3`. */
export const isVersion = (text: string): boolean => /^\d+\.\d+\.\d+$/.test(text);
export const isChecksum = (text: string): boolean => /^[0-9a-f]{64}$/.test(text);

/** Returns the highest version, not the latest: Prometheus and NATS also publish patches of older versions. */
export function newestOf(tags: readonly string[]): string | undefined {
  const versions = tags.map((tag) => tag.replace(/^v/, "")).filter(isVersion);
  return versions.sort(compareVersions).at(-1);
}

/** Returns the last part of every link in a web server's directory listing. */
export function linkedNames(html: string): string[] {
  return [...html.matchAll(/href=["']([^"'?#]+)/gi)].map(
    ([, link = ""]) => link.split("/").filter(Boolean).at(-1) ?? "",
  );
}

/**
 * Finds a file's checksum in the output of sha256sum, or in lines `file: checksum`, as cloudflared's release notes
 * have.
 */
export function checksumIn(text: string, file: string): string | undefined {
  for (const line of text.split("\n")) {
    const [first = "", second = ""] = line.trim().split(/\s+/);
    const sum = first === `${file}:` ? second : second.replace(/^(\*|\.\/)/, "") === file && first;
    if (sum && isChecksum(sum.toLowerCase())) return sum.toLowerCase();
  }
  return undefined;
}
