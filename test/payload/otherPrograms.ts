/** Programs that this machine lacks, or has in another version. They are kept in the lab's cache. */

import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { cacheDirectory } from "../../lab/fleet/cache";

function cached(name: string, fill: (folder: string) => boolean): string | null {
  const cache = cacheDirectory(process.env);
  const [folder, complete] = [join(cache, name), join(cache, name, "complete")];
  if (existsSync(complete)) return folder;
  mkdirSync(cache, { recursive: true });
  if (!fill(folder)) return null;
  writeFileSync(complete, "");
  return folder;
}

function succeeds(program: string, args: readonly string[], cwd = "/"): boolean {
  return spawnSync(program, args, { cwd, stdio: "ignore", timeout: 300_000 }).status === 0;
}

/** @returns the prefix `NAME-VERSION` from conda-forge; null without micromamba or that version */
export function fromCondaForge(name: string, version: string): string | null {
  const channel = ["--override-channels", "-c", "conda-forge"];
  return cached(`${name}-${version}`, (prefix) =>
    succeeds("micromamba", ["create", "-y", "-p", prefix, ...channel, `${name}=${version}`]),
  );
}

/** @returns a folder with the `nft` of a Debian release; null if apt cannot get it */
export function nftOfDebian(release: string): string | null {
  const script = join(__dirname, "fetch-nft.sh");
  return cached(`nftables-${release}`, (folder) => succeeds("bash", [script, release, folder]));
}

/** @returns a folder with these packages unpacked, named after the first; null without apt */
export function fromDebian(names: readonly [string, ...string[]]): string | null {
  return cached(names[0], (folder) => {
    mkdirSync(folder, { recursive: true });
    if (!succeeds("apt-get", ["download", ...names], folder)) return false;
    const packages = readdirSync(folder).filter((file) => file.endsWith(".deb"));
    return packages.every((file) => succeeds("dpkg", ["-x", file, "."], folder));
  });
}
