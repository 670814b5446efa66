/** Asks GitHub's API for releases. */

import * as z from "zod";
import { parseJson } from "../../../components/shared/json";
import { checksumIn, isChecksum, newestOf } from "./releases";
import { PinError, type Site } from "./site";

const releaseSchema = z.object({
  tag_name: z.string(),
  draft: z.boolean(),
  prerelease: z.boolean(),
  body: z.string().nullish(),
  /** Older assets have no digest. */
  assets: z.array(z.object({ name: z.string(), digest: z.string().nullish() })),
});
export type GithubRelease = z.infer<typeof releaseSchema>;

/**
 * Returns the highest version that is neither a draft nor a pre-release.
 * @throws PinError
 */
export async function newestRelease(site: Site, repository: string): Promise<string | undefined> {
  const releases = await call(site, `${repository}/releases?per_page=30`, z.array(releaseSchema));
  const published = (releases ?? []).filter(({ draft, prerelease }) => !draft && !prerelease);
  return newestOf(published.map((release) => release.tag_name));
}

/**
 * Returns the release with this tag, or undefined if there is none.
 * @throws PinError
 */
export function findRelease(
  site: Site,
  repository: string,
  tag: string,
): Promise<GithubRelease | undefined> {
  return call(site, `${repository}/releases/tags/${tag}`, releaseSchema);
}

/**
 * Returns a file's checksum from the release's notes, or GitHub's own digest, because the notes sometimes lack a file.
 * @throws PinError if they differ
 */
export function checksumInRelease(
  { body, assets }: GithubRelease,
  file: string,
): string | undefined {
  const asset = assets.find(({ name }) => name === file);
  if (!asset) return undefined;
  const noted = checksumIn(body ?? "", file);
  const digest = asset.digest?.replace(/^sha256:/, "") ?? "";
  if (!isChecksum(digest)) return noted;
  if (noted !== undefined && noted !== digest)
    throw new PinError(`the release notes have ${noted} for ${file}, but GitHub has ${digest}`);
  return digest;
}

async function call<T>(site: Site, path: string, schema: z.ZodType<T>): Promise<T | undefined> {
  const response = await site.send(`repos/${path}`, "application/vnd.github+json");
  const { status, headers } = response;
  if (status === 404) return undefined;
  if (status === 401) throw new PinError("GitHub rejects the token in GITHUB_TOKEN or GH_TOKEN");
  const isUsedUp = headers.get("x-ratelimit-remaining") === "0";
  if (status === 429 || (status === 403 && (isUsedUp || headers.has("retry-after")))) {
    const seconds = Number(headers.get("x-ratelimit-reset")) - Date.now() / 1000;
    const wait = isUsedUp && seconds > 0 ? `${Math.ceil(seconds / 60)} min` : "a minute";
    throw new PinError(`GitHub's rate limit is reached: wait ${wait}, or set GITHUB_TOKEN`);
  }
  if (!response.ok) throw site.refusal(`repos/${path}`, response);
  const parsed = schema.safeParse(parseJson(await response.text()));
  if (!parsed.success) throw new PinError(`${site.url}/repos/${path} cannot be read as releases`);
  return parsed.data;
}
