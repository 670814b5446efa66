/** Chooses the keys for a login, as `ssh` does: a key file, one key of the ssh agent, or all of the agent's. */

import { type ParsedKey } from "ssh2";
import { DialFailure } from "./failure";
import { readKeyFile, type UnusableKeyFile } from "./keyFile";
import { Agent, AgentKeys } from "./sshAgent";

export type Credential =
  | { readonly kind: "key"; readonly keys: readonly ParsedKey[]; readonly label: string }
  | {
      readonly kind: "agent";
      readonly agent: AgentKeys;
      /** Keys from files, which are offered after the agent's. */
      readonly keys: readonly ParsedKey[];
      /** False if nothing says which key is meant, so that all are offered. */
      readonly isPicked: boolean;
      readonly label: string;
    };

interface LoadedAgent {
  readonly agent: Agent;
  readonly keys: readonly ParsedKey[];
}

/** In the order in which `ssh` tries them. */
const DEFAULT_KEYS = ["~/.ssh/id_rsa", "~/.ssh/id_ecdsa", "~/.ssh/id_ed25519"];
const NO_AGENT = "SSH_AUTH_SOCK names no ssh agent";

/** Reads each key file, and queries the agent, once for all hosts. */
export class Credentials {
  readonly #found = new Map<string | null, Promise<Credential>>();
  /** A text says why there is no agent with keys. */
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
    if (file.kind === "private") return { kind: "key", keys: [file.key], label: keyPath };
    const loaded = await (this.#agent ??= loadAgent());
    if (typeof loaded === "string") throw unusable(keyPath, file, loaded);
    const { publicKey } = file;
    if (publicKey === null)
      return allKeys(loaded, `the keys of the ssh agent (${keyPath}: ${file.why})`);
    const key = findKey(loaded.keys, publicKey);
    if (!key) throw unusable(keyPath, file, "the ssh agent does not hold it");
    const agent = new AgentKeys(loaded.agent, [key]);
    const label = `${keyPath} from the ssh agent`;
    return { kind: "agent", agent, keys: [], isPicked: true, label };
  }

  /** The order is that of `ssh`: the agent's keys that are default ones, its other keys, then the remaining files. */
  async #unnamed(): Promise<Credential> {
    const loaded = await (this.#agent ??= loadAgent());
    const held = typeof loaded === "object" ? loaded.keys : [];
    const first: ParsedKey[] = [];
    const keys: ParsedKey[] = [];
    const paths: string[] = [];
    for (const path of DEFAULT_KEYS) {
      const file = await readKeyFile(path);
      const publicKey = file.kind === "private" ? file.key.getPublicSSH() : file.publicKey;
      const inAgent = publicKey && findKey(held, publicKey);
      if (inAgent) first.push(inAgent);
      else if (file.kind === "private") {
        keys.push(file.key);
        paths.push(path);
      }
    }
    if (typeof loaded === "object") {
      const ordered = { agent: loaded.agent, keys: [...new Set([...first, ...held])] };
      return allKeys(ordered, ["the keys of the ssh agent", ...paths].join(", "), keys);
    }
    if (keys.length > 0) return { kind: "key", keys, label: paths.join(", ") };
    const why = loaded === NO_AGENT ? `ssh_key is not set, and ${loaded}` : loaded;
    throw new DialFailure("login-refused", `no key to log in with: ${why}`);
  }
}

function findKey(keys: readonly ParsedKey[], publicKey: Buffer): ParsedKey | undefined {
  return keys.find((key) => key.getPublicSSH().equals(publicKey));
}

function allKeys(loaded: LoadedAgent, label: string, keys: readonly ParsedKey[] = []): Credential {
  const agent = new AgentKeys(loaded.agent, loaded.keys);
  return { kind: "agent", agent, keys, isPicked: false, label };
}

function unusable(keyPath: string, file: UnusableKeyFile, agentFault: string): DialFailure {
  const privatePath = file.kind === "public" ? keyPath.replace(/\.pub$/, "") : keyPath;
  const canBeLoaded = file.kind === "encrypted" || privatePath !== keyPath;
  const advice = canBeLoaded ? `; load it: ssh-add ${privatePath}` : "";
  return new DialFailure(
    "login-refused",
    `no login with ${keyPath}: ${file.why}, and ${agentFault}${advice}`,
  );
}

async function loadAgent(): Promise<LoadedAgent | string> {
  const path = process.env["SSH_AUTH_SOCK"];
  if (!path) return NO_AGENT;
  const agent = new Agent(path);
  const keys = await agent.keys().catch(() => undefined);
  if (keys === undefined) return "the ssh agent of SSH_AUTH_SOCK does not answer";
  return keys.length === 0 ? "the ssh agent holds no keys" : { agent, keys };
}
