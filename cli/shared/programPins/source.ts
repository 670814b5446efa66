/** Finds a program's newest version and its checksums, at its vendor or at a mirror. */

import * as z from "zod";
import { commandLine } from "../../../components/fleet/next/commandLine";
import { sha256 } from "../../../components/host/digest";
import {
  GITHUB_SITE,
  MACHINE_TYPES,
  MACHINES,
  type MachineType,
  type ProgramName,
  PROGRAMS,
  releaseFolder,
  TAILSCALE_SITE,
} from "../../../components/host/pinnedPrograms";
import { parseJson } from "../../../components/shared/json";
import { checksumInRelease, findRelease, newestRelease } from "./github";
import { isChecksum, checksumIn, linkedNames, newestOf } from "./releases";
import { PinError, Site } from "./site";

export type Checksums = Readonly<Partial<Record<MachineType, string>>>;

export interface Sites {
  readonly tailscale: Site;
  readonly github: Site;
  /** This is null for a mirror, which has only the files. */
  readonly githubApi: Site | null;
}

export function vendorSites(environment: NodeJS.ProcessEnv): Sites {
  const token = environment["GITHUB_TOKEN"] || environment["GH_TOKEN"];
  return {
    tailscale: new Site(TAILSCALE_SITE),
    github: new Site(GITHUB_SITE),
    githubApi: new Site("https://api.github.com", token?.trim()),
  };
}

export function mirrorSites(url: string, isEncrypted = false): Sites {
  const site = new Site(url, undefined, isEncrypted);
  return { tailscale: site, github: site, githubApi: null };
}

/** A whole archive may take this long. That of Prometheus has more than 100 MB. */
const DOWNLOAD_MS = 600_000;

export class PinSource {
  /** Calls `tell` with what the user should know about a result. */
  constructor(
    private readonly sites: Sites,
    private readonly tell: (note: string) => void,
  ) {}

  /**
   * Returns the program's newest version.
   * @throws PinError
   */
  async newest(name: ProgramName): Promise<string> {
    const { github } = PROGRAMS[name];
    const version = await (github ? this.newestTag(github.repository) : this.newestTailscale());
    if (version !== undefined) return version;
    throw new PinError(
      `${this.siteOf(name).url} lists no release of it; name one: ${commandLine({}, "pin", `${name}@VERSION`)}`,
    );
  }

  /**
   * Returns the checksums by machine type: both from the vendor, and at least one from a mirror.
   * @throws PinError
   */
  async checksums(name: ProgramName, version: string): Promise<Checksums> {
    const site = this.siteOf(name);
    const published = await this.published(name, version);
    const found: Partial<Record<MachineType, string>> = {};
    let refusal: PinError | undefined;
    for (const machine of MACHINE_TYPES) {
      const file = PROGRAMS[name].file(version, MACHINES[machine]);
      const path = `${releaseFolder(name, version)}/${file}`;
      const sum = published(file) ?? (await beside(site, path)) ?? (await this.compute(site, path));
      if (sum instanceof PinError) refusal ??= sum;
      else if (sum !== undefined) found[machine] = sum;
    }
    const lacking = MACHINE_TYPES.filter((machine) => found[machine] === undefined);
    if (lacking.length === MACHINE_TYPES.length)
      throw refusal ?? new PinError(`${site.url} has no version ${version}`);
    if (lacking.length > 0 && this.sites.githubApi !== null)
      throw (
        refusal ??
        new PinError(
          `${version} has no file for ${lacking.join(", ")}; it may still be uploading. Try later, or name another: ${commandLine({}, "pin", `${name}@VERSION`)}`,
        )
      );
    return found;
  }

  private siteOf(name: ProgramName): Site {
    return PROGRAMS[name].github ? this.sites.github : this.sites.tailscale;
  }

  private async newestTailscale(): Promise<string | undefined> {
    const text = (await this.sites.tailscale.optionalText("stable/?mode=json&os=linux")) ?? "";
    // `Version` may be that of another platform.
    const track = z.object({ TarballsVersion: z.string() }).safeParse(parseJson(text));
    if (track.success) return newestOf([track.data.TarballsVersion]);
    const archive = /^tailscale_(.+)_a(?:md|rm)64\.tgz$/;
    return newestOf(linkedNames(text).flatMap((file) => archive.exec(file)?.[1] ?? []));
  }

  private async newestTag(repository: string): Promise<string | undefined> {
    const { github, githubApi } = this.sites;
    if (githubApi === null) {
      const listing = await github.optionalText(`${repository}/releases/download/`);
      return newestOf(linkedNames(listing ?? "")) ?? this.markedLatest(repository);
    }
    try {
      return await newestRelease(githubApi, repository);
    } catch (error) {
      if (!(error instanceof PinError)) throw error;
      const latest = await this.markedLatest(repository).catch(() => undefined);
      if (latest === undefined) throw error;
      this.tell(`${repository}: using the release marked as latest (${error.message})`);
      return latest;
    }
  }

  /**
   * Asks GitHub's web page for the latest release. That does not count against the API's rate limit, and a proxying
   * mirror passes it on.
   */
  private async markedLatest(repository: string): Promise<string | undefined> {
    const path = `${repository}/releases/latest`;
    const text = (await this.sites.github.optionalText(path, "application/json")) ?? "";
    const release = z.object({ tag_name: z.string() }).safeParse(parseJson(text));
    return release.success ? newestOf([release.data.tag_name]) : undefined;
  }

  /** Returns a function that looks up a file in the release's own list of checksums. */
  private async published(
    name: ProgramName,
    version: string,
  ): Promise<(file: string) => string | undefined> {
    const { github } = PROGRAMS[name];
    const { githubApi } = this.sites;
    if (github?.sums) {
      const path = `${releaseFolder(name, version)}/${github.sums}`;
      const text = (await this.sites.github.optionalText(path)) ?? "";
      return (file) => checksumIn(text, file);
    }
    if (!github || !githubApi) return () => undefined;
    const release = await findRelease(githubApi, github.repository, github.tagPrefix + version);
    return (file) => release && checksumInRelease(release, file);
  }

  /**
   * Downloads a file and returns its checksum.
   * @returns undefined if there is no such file; the error for 403, which at a bucket may mean the same
   */
  private async compute(site: Site, path: string): Promise<string | PinError | undefined> {
    const response = await site.send(path, "application/octet-stream", DOWNLOAD_MS);
    if (response.status === 404) return undefined;
    if (response.status === 403) return site.refusal(path, response);
    if (!response.ok) throw site.refusal(path, response);
    const bytes = Buffer.from(await response.arrayBuffer());
    if (/^\s*([<{]|$)/.test(bytes.toString("latin1", 0, 256)))
      throw new PinError(`${site.url}/${path} is empty or a web page, not a program`);
    this.tell(`${site.url}/${path} has no published checksum; using that of the download`);
    return sha256(bytes);
  }
}

/** Reads the checksum in `<file>.sha256`, as Tailscale publishes it. */
async function beside(site: Site, path: string): Promise<string | undefined> {
  const text = await site.optionalText(`${path}.sha256`);
  if (text === undefined) return undefined;
  const [sum = ""] = text.trim().toLowerCase().split(/\s/);
  if (!isChecksum(sum)) throw new PinError(`${site.url}/${path}.sha256 holds no checksum`);
  return sum;
}
