/**
 * Chooses the keys for a login, as `ssh` does: a key file, one key of the ssh agent, or all of the agent's, each with
 * its certificates.
 */

import { existsSync } from "node:fs";
import { type ParsedKey } from "ssh2";
import { certified, type CertifiedKey } from "./certificate";
import { DialFailure } from "./failure";
import {
  expandHome,
  FIDO_KEY,
  readCertificate,
  readKeyFile,
  type UnusableKeyFile,
} from "./keyFile";
import { Agent, AgentKeys, type Identities } from "./sshAgent";

interface Extras {
  /**
   * Keys with a certificate. They are offered after all plain keys, so that they use up none of the attempts that a key
   * needs.
   */
  readonly certified: readonly CertifiedKey[];
  /** The keys and certificates that were found, but cannot be offered. */
  readonly leftOut: readonly { readonly why: string; readonly isFido: boolean }[];
}

interface Named {
  /**
   * Returns whether the ssh agent holds keys beside the one that `ssh_key` names. Only a refused login asks, so that
   * no other waits for the agent.
   */
  readonly hasAgentMore?: () => Promise<boolean>;
}

export type Credential = Extras &
  Named &
  (
    | { readonly kind: "key"; readonly keys: readonly ParsedKey[]; readonly label: string }
    | {
        readonly kind: "agent";
        readonly agent: AgentKeys;
        /** Keys from files, which are offered after the agent's. */
        readonly keys: readonly ParsedKey[];
        /** False if nothing says which key is meant, so that all are offered. */
        readonly isPicked: boolean;
        readonly label: string;
      }
  );

interface LoadedAgent extends Identities {
  readonly agent: Agent;
}

/** The default key files, in the order in which `ssh` tries them. */
const DEFAULT_KEYS = ["rsa", "ecdsa", "ecdsa_sk", "ed25519", "ed25519_sk"].map(
  (type) => `~/.ssh/id_${type}`,
);
const FIDO_IN_AGENT = `the ssh agent holds ${FIDO_KEY}`;
/** Separates a reason from the command that loads the key. */
export const BEFORE_SSH_ADD = "; load it: ";
const NO_AGENT = "SSH_AUTH_SOCK names no ssh agent";
/** Password managers such as 1Password are set up with IdentityAgent, and keep no private key in a file. */
export const OTHER_AGENT =
  "if ssh gets its keys from an IdentityAgent, set SSH_AUTH_SOCK to that socket";
export const MORE_IN_AGENT =
  "unlike ssh, a run offers no other key of the ssh agent: remove ssh_key, or set it to the right key's .pub file";

/** Reads each key file, and queries the agent, once for all hosts. */
export class Credentials {
  readonly #found = new Map<string | null, Promise<Credential>>();
  /** The ssh agent with its keys, or a text that says why there is none. */
  #agent: Promise<LoadedAgent | string> | undefined;

  /**
   * @param keyPath `~` is the operator's home; null means the ssh agent and the default key files
   * @throws DialFailure that says what is wrong with the key
   */
  get(keyPath: string | null): Promise<Credential> {
    let found = this.#found.get(keyPath);
    if (!found) {
      found = keyPath === null ? this.#unnamed() : this.#named(keyPath);
      this.#found.set(keyPath, found);
    }
    return found;
  }

  /** Closes open connections to the agent. */
  async close(): Promise<void> {
    const loaded = await this.#agent;
    if (typeof loaded === "object") loaded.agent.close();
  }

  async #named(keyPath: string): Promise<Credential> {
    const file = await readKeyFile(keyPath);
    if (file.kind === "private") {
      const extras = await beside(keyPath, file.key.getPublicSSH(), file.key);
      const hasAgentMore = () => this.#hasAgentMore(file.key.getPublicSSH());
      return { kind: "key", keys: [file.key], label: keyPath, hasAgentMore, ...extras };
    }
    const loaded = await (this.#agent ??= loadAgent());
    if (typeof loaded === "string") throw unusable(keyPath, file, loaded);
    const { publicKey } = file;
    if (publicKey === null)
      return allKeys(loaded, `the keys of the ssh agent (${keyPath}: ${file.why})`);
    const key = findKey(loaded.keys, publicKey);
    const held = loaded.certified.filter((one) => one.certificate.publicKey.equals(publicKey));
    const signer = key ?? held[0];
    if (!signer) {
      const { message, keyFault } = unusable(keyPath, file, "the ssh agent does not hold it");
      throw DialFailure.loginRefused(`${message}; ${MORE_IN_AGENT}`, keyFault);
    }
    const extras = merged([
      await beside(keyPath, publicKey, signer),
      { certified: held, leftOut: [] },
    ]);
    const agent = new AgentKeys(loaded.agent, key ? [key] : []);
    const label = `${keyPath} from the ssh agent`;
    const hasAgentMore = () => this.#hasAgentMore(publicKey);
    return { kind: "agent", agent, keys: [], isPicked: true, label, hasAgentMore, ...extras };
  }

  async #hasAgentMore(named: Buffer): Promise<boolean> {
    const loaded = await (this.#agent ??= loadAgent());
    return typeof loaded === "object" && holdsOthers(loaded, named);
  }

  /**
   * Returns the keys for a host without `ssh_key`, in the order of `ssh`: the agent's keys that are default ones, its
   * other keys, then the remaining files.
   */
  async #unnamed(): Promise<Credential> {
    const loaded = await (this.#agent ??= loadAgent());
    const held = typeof loaded === "object" ? loaded.keys : [];
    const first: ParsedKey[] = [];
    const keys: ParsedKey[] = [];
    const paths: string[] = [];
    const extras: Extras[] = [];
    for (const path of DEFAULT_KEYS) {
      const file = await readKeyFile(path);
      const publicKey = file.kind === "private" ? file.key.getPublicSSH() : file.publicKey;
      const inAgent = publicKey && findKey(held, publicKey);
      if (inAgent) first.push(inAgent);
      else if (file.kind === "private") {
        keys.push(file.key);
        paths.push(path);
      }
      const signer = inAgent ?? (file.kind === "private" ? file.key : undefined);
      if (signer) extras.push(await beside(path, signer.getPublicSSH(), signer));
      else if (file.kind === "fido") extras.push(remark(`${path} is ${FIDO_KEY}`, true));
    }
    if (typeof loaded === "object") {
      const ordered = { ...loaded, keys: [...new Set([...first, ...held])] };
      return allKeys(ordered, ["the keys of the ssh agent", ...paths].join(", "), keys, extras);
    }
    if (keys.length > 0) {
      if (loaded === FIDO_IN_AGENT) extras.push(remark(loaded, true));
      return { kind: "key", keys, label: paths.join(", "), ...merged(extras) };
    }
    const why = loaded === NO_AGENT ? `ssh_key is not set, and ${loaded}` : loaded;
    const { leftOut } = merged([remark(why, loaded === FIDO_IN_AGENT), ...extras]);
    const hasFido = leftOut.some(({ isFido }) => isFido);
    throw DialFailure.loginRefused(
      `no key to log in with: ${leftOut.map((one) => one.why).join("; ")}${hasFido ? "" : `; ${OTHER_AGENT}`}`,
      hasFido ? "needs-ssh" : undefined,
    );
  }
}

function holdsOthers({ keys, certified }: Identities, named: Buffer): boolean {
  return (
    keys.some((key) => !key.getPublicSSH().equals(named)) ||
    certified.some(({ certificate }) => !certificate.publicKey.equals(named))
  );
}

/** Reads the certificate beside a key's file. */
async function beside(keyPath: string, publicKey: Buffer, signer: ParsedKey): Promise<Extras> {
  const found = await readCertificate(keyPath, publicKey);
  if (typeof found === "string") return remark(found);
  return { certified: found ? [certified(signer, found)] : [], leftOut: [] };
}

function remark(why: string, isFido = false): Extras {
  return { certified: [], leftOut: [{ why, isFido }] };
}

/**
 * Merges extras without duplicates. `ssh-add` loads a key's certificate too, so the same one is often in a file and in
 * the agent.
 */
function merged(parts: readonly Extras[]): Extras {
  const all = parts.flatMap((part) => part.certified);
  const isFirst = (key: CertifiedKey): boolean =>
    key === all.find(({ certificate }) => certificate.bytes.equals(key.certificate.bytes));
  return { certified: all.filter(isFirst), leftOut: parts.flatMap((part) => part.leftOut) };
}

function findKey(keys: readonly ParsedKey[], publicKey: Buffer): ParsedKey | undefined {
  return keys.find((key) => key.getPublicSSH().equals(publicKey));
}

function allKeys(
  loaded: LoadedAgent,
  label: string,
  keys: readonly ParsedKey[] = [],
  ofFiles: readonly Extras[] = [],
): Credential {
  const agent = new AgentKeys(loaded.agent, loaded.keys);
  const leftOut = loaded.hasFido ? [{ why: FIDO_IN_AGENT, isFido: true }] : [];
  const ofAgent = { certified: loaded.certified, leftOut };
  return { kind: "agent", agent, keys, isPicked: false, label, ...merged([...ofFiles, ofAgent]) };
}

function unusable(keyPath: string, file: UnusableKeyFile, agentFault: string): DialFailure {
  if (file.kind === "fido")
    return DialFailure.loginRefused(`no login with ${keyPath}: ${file.why}`, "needs-ssh");
  const privatePath = file.kind === "public" ? keyPath.replace(/(-cert)?\.pub$/, "") : keyPath;
  const isInFile = existsSync(expandHome(privatePath));
  const canBeLoaded = file.kind === "encrypted" || (privatePath !== keyPath && isInFile);
  const mayBeElsewhere = file.kind === "public" || file.kind === "missing";
  const elsewhere = mayBeElsewhere ? `; ${OTHER_AGENT}` : "";
  const advice = canBeLoaded ? `${BEFORE_SSH_ADD}ssh-add ${privatePath}` : elsewhere;
  return DialFailure.loginRefused(
    `no login with ${keyPath}: ${file.why}, and ${agentFault}${advice}`,
    agentFault === FIDO_IN_AGENT ? "needs-ssh" : undefined,
  );
}

async function loadAgent(): Promise<LoadedAgent | string> {
  const path = process.env["SSH_AUTH_SOCK"];
  if (!path) return NO_AGENT;
  const agent = new Agent(path);
  const held = await agent.identities().catch(() => undefined);
  if (held === undefined) return "the ssh agent of SSH_AUTH_SOCK does not answer";
  if (held.keys.length + held.certified.length > 0) return { agent, ...held };
  return held.hasFido ? FIDO_IN_AGENT : "the ssh agent holds no keys";
}
