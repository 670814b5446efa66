/** Lists the programs that hosts download by version and checksum, with their settings and their vendors' addresses. */

export const MACHINES = { x86_64: "amd64", aarch64: "arm64" } as const;
export type MachineType = keyof typeof MACHINES;
export const MACHINE_TYPES = Object.keys(MACHINES) as MachineType[];

export const TAILSCALE_SITE = "https://pkgs.tailscale.com";
export const GITHUB_SITE = "https://github.com";

export interface PinnedProgram {
  /** Path below `p2p:` of the mapping with `version` and `sha256`. */
  readonly setting: readonly [string, ...string[]];
  /** Returns the name of the file to download. `arch` is the vendor's name for a machine type. */
  readonly file: (version: string, arch: string) => string;
  /** This is null for a program at pkgs.tailscale.com. */
  readonly github: {
    readonly repository: string;
    readonly tagPrefix: string;
    /** The release's file with checksums; null if they are in its notes. */
    readonly sums: string | null;
  } | null;
}

const ofPrometheus = (name: string): PinnedProgram => ({
  setting: ["monitoring", name],
  file: (version, arch) => `${name}-${version}.linux-${arch}.tar.gz`,
  github: { repository: `prometheus/${name}`, tagPrefix: "v", sums: "sha256sums.txt" },
});

export const PROGRAM_NAMES = [
  "tailscale",
  "cloudflared",
  "prometheus",
  "alertmanager",
  "nats",
] as const;
export type ProgramName = (typeof PROGRAM_NAMES)[number];

export const PROGRAMS: Readonly<Record<ProgramName, PinnedProgram>> = {
  tailscale: {
    setting: ["tailnet"],
    file: (version, arch) => `tailscale_${version}_${arch}.tgz`,
    github: null,
  },
  cloudflared: {
    setting: ["cloudflare", "cloudflared"],
    file: (_, arch) => `cloudflared-linux-${arch}`,
    github: { repository: "cloudflare/cloudflared", tagPrefix: "", sums: null },
  },
  prometheus: ofPrometheus("prometheus"),
  alertmanager: ofPrometheus("alertmanager"),
  nats: {
    setting: ["relay", "nats"],
    file: (version, arch) => `nats-server-v${version}-linux-${arch}.tar.gz`,
    github: { repository: "nats-io/nats-server", tagPrefix: "v", sums: "SHA256SUMS" },
  },
};

/** Returns the name of the setting that pins a program, such as `p2p:relay.nats`. */
export const settingOf = (name: ProgramName): string => `p2p:${PROGRAMS[name].setting.join(".")}`;

/** Returns the folder of a release's files, below the vendor's site or a mirror. */
export function releaseFolder(name: ProgramName, version: string): string {
  const { github } = PROGRAMS[name];
  return github ? `${github.repository}/releases/download/${github.tagPrefix}${version}` : "stable";
}

/**
 * Returns the address from which a host downloads a program.
 * @param arch the vendor's name for a machine type
 * @param mirror null for the vendor's site
 */
export function downloadUrl(
  name: ProgramName,
  version: string,
  arch: string,
  mirror: string | null,
): string {
  const { github, file } = PROGRAMS[name];
  const site = (mirror ?? (github ? GITHUB_SITE : TAILSCALE_SITE)).replace(/\/$/, "");
  return `${site}/${releaseFolder(name, version)}/${file(version, arch)}`;
}

/** Finds a program by its own name, or by that of one of its executables. */
export function programOf(word: string): ProgramName | undefined {
  const name = word === "tailscaled" ? "tailscale" : word === "nats-server" ? "nats" : word;
  return PROGRAM_NAMES.find((known) => known === name);
}

/**
 * Finds the program that a setting pins, wholly or in part.
 * @param key such as `p2p:tailnet.sha256.x86_64`
 */
export function programPinnedBy(key: string): ProgramName | undefined {
  const setting = key.replace(/\.(version|sha256(\.\w+)?)$/, "");
  // `p2p:tailnet` itself has other keys too.
  if (setting === key && !key.includes(".")) return undefined;
  return PROGRAM_NAMES.find((name) => settingOf(name) === setting);
}
