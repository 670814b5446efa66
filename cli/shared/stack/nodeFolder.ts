/** `fleet outputs --format node` writes the folder from which a self-managed node is installed. */

import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import * as z from "zod";
import {
  isInside,
  MANIFEST,
  type NodeFolder,
  unpackFolder,
} from "../../../components/features/selfManaged/packedFolder";
import { SECRET_OUTPUTS } from "../../../components/fleet/state/outputs";
import { suggestFrom } from "../../../hosts/suggestions";
import { UsageError } from "../terminal/usageError";
import { EXPORT_ADVICE } from "./fleetOutputs";
import { type OutputSource, readOutputs } from "./outputs";

export interface NodeFolderOptions extends OutputSource {
  readonly host?: string;
  readonly out?: string;
}

/**
 * Writes the folder, and returns its path as a line.
 * @throws UsageError
 */
export function writeNodeFolder(options: NodeFolderOptions): string {
  const { host } = options;
  if (host === undefined) throw new UsageError("--format node needs --host NAME");
  const folder = readFolder(host, options);
  const path = options.out ?? `${host}-node`;
  try {
    writeFolder(path, folder);
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`cannot write ${path}: ${(error as Error).message}`);
  }
  process.stderr.write(
    `The folder contains secrets. Copy it to ${host}, and run there: sudo sh install.sh\n`,
  );
  return `${path}\n`;
}

export function readFolder(host: string, source: OutputSource): NodeFolder {
  const { nodeFolders = {} } = readOutputs({ ...source, showSecrets: true });
  const folders = SECRET_OUTPUTS.nodeFolders.safeParse(nodeFolders).data;
  if (!folders)
    throw new UsageError(
      "these outputs hide their secrets",
      "make them with pulumi stack output --json --show-secrets, or leave out --from",
    );
  if (!Object.hasOwn(folders, host))
    throw new UsageError(
      `the stack has no folder for ${JSON.stringify(host)}`,
      suggestFrom(Object.keys(folders))(host).hint ??
        `give the host p2p_managed: false or installer, and run up on the stack that has it; ${EXPORT_ADVICE}`,
    );
  const folder = unpackFolder(folders[host] ?? "");
  if (!folder) throw new UsageError(`the stack's folder for ${host} cannot be read`, "run up");
  return folder;
}

function writeFolder(path: string, { files }: NodeFolder): void {
  const former = formerFiles(path);
  mkdirSync(path, { recursive: true, mode: 0o700 });
  chmodSync(path, 0o700);
  for (const name of former) rmSync(join(path, name), { force: true });
  // The manifest is first: the installer then refuses a folder that was interrupted, and this command completes it.
  const first = Object.entries(files).sort(
    ([a], [b]) => Number(b === MANIFEST) - Number(a === MANIFEST),
  );
  for (const [name, { text, mode }] of first) {
    const file = join(path, name);
    mkdirSync(dirname(file), { recursive: true });
    rmSync(file, { force: true });
    writeFileSync(file, text, { mode: 0o600, flag: "wx" });
    chmodSync(file, Number.parseInt(mode, 8));
  }
}

const manifest = z.object({ checksums: z.record(z.string().refine(isInside), z.string()) });

/**
 * Returns the files that this command wrote into the folder before.
 * @throws UsageError if the folder is somebody else's
 */
function formerFiles(path: string): string[] {
  if (!existsSync(path) || readdirSync(path).length === 0) return [];
  try {
    const text = readFileSync(join(path, MANIFEST), "utf8");
    return Object.keys(manifest.parse(JSON.parse(text)).checksums);
  } catch {
    throw new UsageError(
      `${path} is not empty, and is no node's folder`,
      "name another with --out",
    );
  }
}
