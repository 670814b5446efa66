/** A team's own ai-service folder, which `--checkout` puts on the hosts in place of the stand-in. */

import * as fs from "node:fs";
import { dirname, isAbsolute, join, relative, resolve, sep } from "node:path";
import { projectRoot } from "../../components/shared/projectRoot";
import { whyUnreadable } from "../../hosts/unreadable";
import { LabError } from "./labError";

const ENTRY_POINT = join("scripts", "p2p_orchestrator.py");
const MIB = 1024 * 1024;
const MAX_FILE_MIB = 10;
/** Every host holds its own copy in memory. */
const MAX_TOTAL_MIB = 512;

/** Without this, the real daemon schedules no selfplay on a host with less than 64 GB. */
const ENV_FILE = "RINGRIFT_P2P_MIN_MEMORY_GB=1\n";

/** Dropped at any depth, without being reported. */
const CLUTTER = /^(\.git|__pycache__|node_modules|\.\w+_cache|\.tox)$/;
/** Only at the top: `app/models` is source code. */
const DATA = /^(data|models|logs|runs|checkpoints|p2p_state|ai-service)$/;
const SECRET =
  /^(\.env(\..*|rc)?|\.ssh|\.aws|\.netrc|\.?secrets?(\.(ya?ml|json|toml|txt))?|credentials(\.json)?|id_(rsa|ecdsa|ed25519|cluster)(\.pub)?|.*\.(env|pem|key|p12|pfx|token))$/;
/** They hold the real fleet's addresses. The program writes the lab's own. */
const INVENTORY = /^config\/(distributed_hosts|cluster)\.ya?ml/;

export interface Checkout {
  /** Real path of the ai-service folder. */
  readonly folder: string;
  /** Folders, files and links to copy, relative to `folder`, parents first. */
  readonly entries: readonly string[];
  readonly sizeMib: number;
  /** Reason → relative paths. */
  readonly leftOut: ReadonlyMap<string, readonly string[]>;
}

/**
 * @param path an ai-service folder, or a repository root that has one
 * @returns the real path of the ai-service folder
 * @throws LabError "input" if it is neither
 */
export function findAiService(path: string): string {
  if (!fs.statSync(path, { throwIfNoEntry: false })?.isDirectory())
    throw new LabError("input", `--checkout: ${path} is not a folder`);
  const found = [path, join(path, "ai-service")].find((folder) =>
    fs.existsSync(join(folder, ENTRY_POINT)),
  );
  if (found !== undefined) return fs.realpathSync(found);
  throw new LabError(
    "input",
    `--checkout: ${path} has neither ${ENTRY_POINT} nor ai-service/${ENTRY_POINT}`,
  );
}

/**
 * Lists what the hosts get of a checkout.
 * @throws LabError "input" if it is no checkout, is unreadable or is too large
 */
export function readCheckout(path: string): Checkout {
  const folder = findAiService(path);
  const entries: string[] = [];
  const leftOut = new Map<string, string[]>();
  /** @returns bytes to copy */
  const visit = (parent: string, name: string): number => {
    if (CLUTTER.test(name)) return 0;
    const entry = join(parent, name);
    const stats = fs.lstatSync(join(folder, entry));
    const reason = whyLeftOut(folder, entry, stats);
    if (reason !== null) {
      leftOut.getOrInsert(reason, []).push(entry);
      return 0;
    }
    entries.push(entry);
    if (!stats.isDirectory()) return stats.size;
    const children = fs.readdirSync(join(folder, entry));
    return children.reduce((sum, child) => sum + visit(entry, child), 0);
  };
  let sizes: { name: string; mib: number }[];
  try {
    sizes = fs.readdirSync(folder).map((name) => ({ name, mib: visit("", name) / MIB }));
  } catch (error) {
    throw new LabError("input", `--checkout: cannot read ${folder}: ${whyUnreadable(error)}`);
  }
  const sizeMib = Math.ceil(sizes.reduce((sum, { mib }) => sum + mib, 0));
  if (sizeMib > MAX_TOTAL_MIB) {
    const [largest] = sizes.sort((a, b) => b.mib - a.mib);
    throw new LabError(
      "input",
      `--checkout: ${folder} has ${sizeMib} MiB to copy, most of it in ${largest?.name}. ` +
        `The limit is ${MAX_TOTAL_MIB} MiB, because every host keeps a copy in memory. Use a fresh clone.`,
    );
  }
  return { folder, entries, sizeMib, leftOut };
}

function whyLeftOut(folder: string, entry: string, stats: fs.Stats): string | null {
  const path = join(folder, entry);
  if (DATA.test(entry)) return "data";
  if (stats.isDirectory() && fs.existsSync(join(path, "pyvenv.cfg"))) return "virtual environments";
  if (SECRET.test(entry.split(sep).at(-1) ?? "") && !fs.existsSync(join(path, "__init__.py")))
    return "secrets";
  if (INVENTORY.test(entry)) return "inventories";
  if (stats.isSymbolicLink()) return leadsOutside(folder, path) ? "links to other folders" : null;
  if (stats.isDirectory()) return null;
  if (!stats.isFile()) return "special files";
  return stats.size > MAX_FILE_MIB * MIB ? `files over ${MAX_FILE_MIB} MiB` : null;
}

function leadsOutside(folder: string, link: string): boolean {
  const target = fs.readlinkSync(link);
  const [first] = relative(folder, resolve(dirname(link), target)).split(sep);
  return isAbsolute(target) || first === "..";
}

/** One line for each kind of file that the hosts do not get. */
export function describeLeftOut({ leftOut }: Checkout): string[] {
  const SHOWN = 8;
  return [...leftOut].map(([reason, paths]) => {
    const more = paths.length > SHOWN ? ` and ${paths.length - SHOWN} more` : "";
    return `left out ${reason}: ${paths.slice(0, SHOWN).join(", ")}${more}`;
  });
}

/** Copies a checkout to a new folder, and adds the lab's settings for the daemon. */
export function stageCheckout({ folder, entries }: Checkout, target: string): void {
  fs.mkdirSync(target, { mode: 0o700 });
  for (const entry of entries) {
    const [from, to] = [join(folder, entry), join(target, entry)];
    const stats = fs.lstatSync(from);
    if (stats.isDirectory()) fs.mkdirSync(to);
    else if (stats.isSymbolicLink()) fs.symlinkSync(fs.readlinkSync(from), to);
    else fs.copyFileSync(from, to);
  }
  fs.writeFileSync(join(target, ".env.local"), ENV_FILE);
  // Python imports this at its start, because the checkout is on the daemon's PYTHONPATH.
  const startup = join(target, "sitecustomize.py");
  const own = fs.existsSync(startup) ? `${fs.readFileSync(startup, "utf8")}\n` : "";
  const idle = fs.readFileSync(join(projectRoot(), "lab", "fleet", "idle_machine.py"), "utf8");
  fs.writeFileSync(startup, own + idle);
}
