import { createHash, randomBytes } from "node:crypto";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { atomicWrite } from "../../components/shared/atomicWrite";
import { projectRoot } from "../../components/shared/projectRoot";
import { type Machine } from "../hosts/machine";
import { LabError } from "./labError";
import { identify, isRunning, parseIdentity, type ProcessIdentity } from "./processes";
import { type LabService } from "./services";
import { type SharedPython } from "./sharedPython";

/** Directory of all labs; on a tmpfs, so that a reboot of the machine empties it. */
const LABS = "/run/fleet-lab";
/** Prefix of directories that are still being created. */
const ASIDE = ".new-";

/** A lab's record of itself. */
export interface LabRecord {
  readonly id: string;
  /** The project that started it. */
  readonly project: string;
  /** ISO 8601. */
  readonly createdAt: string;
  readonly machines: readonly Machine[];
  /** Directory of its hosts' base root file system. */
  readonly base: string;
  /** The layer of machines with `modules: true`. */
  readonly modules: string;
  /** The services that it was started with. */
  readonly with: readonly LabService[];
  /** The folder that the hosts' checkouts were copied from; absent for the stand-in. */
  readonly checkout?: string;
  // These are absent in labs that an older version started.
  readonly requirements?: readonly string[];
  readonly paths?: boolean;
  /** Labs that lack this key have a relay if they have `paths`. */
  readonly relay?: boolean;
  /** The container that plays and trains in a lab with the training loop and copies. */
  readonly trainer?: string;
  /** Further settings of the stack, by their keys. */
  readonly settings?: Readonly<Record<string, unknown>>;
  readonly python?: SharedPython;
  /** MiB. */
  readonly diskSize?: number;
}

/** A lab's directory. Its existence reserves the ID. */
export class LabDirectory {
  readonly path: string;

  constructor(readonly id: string) {
    if (!/^[a-z][a-z0-9]{0,7}$/.test(id)) {
      throw new LabError("input", `lab "${id}": an ID is a letter and up to 7 letters or digits`);
    }
    this.path = join(LABS, id);
  }

  /** The given inventory with this lab's keys, for the program. */
  readonly inventory = (): string => this.file("distributed_hosts.yaml");
  readonly operatorKey = (): string => this.file("id_ed25519");
  /** Files that hosts download from the lab's mirror, at the vendors' own paths. */
  readonly mirror = (): string => this.file("mirror");
  /** The copy of a team's checkout that the hosts get. */
  readonly checkout = (): string => this.file("checkout");
  readonly identitySecret = (): string => this.file("identity-secret");
  readonly knownHosts = (): string => this.file("known_hosts");
  readonly sshConfig = (): string => this.file("ssh_config");
  /** A host's console output during boot. */
  readonly console = (host: string): string => this.file(`console-${host}.log`);

  file(name: string): string {
    return join(this.path, name);
  }

  exists(): boolean {
    return existsSync(this.path);
  }

  /**
   * Created under another name and renamed: without an owner in it, a directory would look like a killed lab to another
   * process.
   * @throws LabError "state" when the lab exists
   */
  claim(): void {
    const aside = makeAside();
    try {
      const self = identify(process.pid);
      writeFileSync(join(aside, "owner"), `${self?.pid} ${self?.start}\n`);
      chmodSync(aside, 0o755);
      // Fails if another lab has the ID, because its directory is never empty.
      renameSync(aside, this.path);
    } catch {
      rmSync(aside, { recursive: true, force: true });
      throw new LabError("state", `lab "${this.id}" exists already`);
    }
  }

  makeIdentitySecret(): void {
    writeFileSync(this.identitySecret(), randomBytes(32).toString("hex"), { mode: 0o600 });
  }

  writeRecord(record: LabRecord): void {
    atomicWrite(this.file("lab.json"), JSON.stringify(record, null, 2), { mode: 0o600 });
  }

  readRecord(): LabRecord | null {
    const text = this.read("lab.json");
    return text === null ? null : (JSON.parse(text) as LabRecord);
  }

  /** The lab's first process; null before it starts and after it dies. */
  init(): ProcessIdentity | null {
    return this.runningProcess("init");
  }

  /** The processes that end the lab with its first process, and clean up. */
  guards(): ProcessIdentity[] {
    const lines = (this.read("guards") ?? "").split("\n");
    return lines.flatMap((line) => parseIdentity(line) ?? []).filter(isRunning);
  }

  /** Whether the lab is abandoned: all its processes are dead, and none is still creating it. */
  isOrphaned(): boolean {
    if (!this.exists() || this.init() !== null || this.guards().length > 0) return false;
    return this.readRecord() !== null || this.runningProcess("owner") === null;
  }

  private runningProcess(name: string): ProcessIdentity | null {
    const text = this.read(name);
    const identity = text === null ? null : parseIdentity(text);
    return identity && isRunning(identity) ? identity : null;
  }

  private read(name: string): string | null {
    try {
      return readFileSync(this.file(name), "utf8");
    } catch {
      return null;
    }
  }
}

/** A new directory that belongs to no lab yet. Retried, because removing the last lab removes LABS too. */
function makeAside(): string {
  for (;;) {
    mkdirSync(LABS, { recursive: true, mode: 0o755 });
    try {
      return mkdtempSync(join(LABS, ASIDE));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    }
  }
}

/** The labs that have a directory, running or not. */
export function listLabs(): LabDirectory[] {
  let names: string[] = [];
  try {
    names = readdirSync(LABS).sort();
  } catch {
    // There are no labs, or the last one is being removed.
  }
  return names.filter((name) => !name.startsWith(ASIDE)).map((name) => new LabDirectory(name));
}

/** Default ID of a project's lab; each checkout has its own. */
export function defaultLabId(project = projectRoot()): string {
  return `l${createHash("sha256").update(project).digest("hex").slice(0, 4)}`;
}
