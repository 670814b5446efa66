/** The operator's ssh agent. */

import { type Socket } from "node:net";
import { BaseAgent, OpenSSHAgent, type ParsedKey, utils } from "ssh2";
import { Budget } from "./budget";
import { certified, type CertifiedKey, parseCertificate } from "./certificate";
import { encodeStrings, isFido, WireReader } from "./wire";

const AGENT_TIMEOUT = 2_000;
/** Message numbers of the agent's protocol. */
const [REQUEST_IDENTITIES, IDENTITIES_ANSWER] = [11, 12];

export interface Identities {
  readonly keys: readonly ParsedKey[];
  readonly certified: readonly CertifiedKey[];
  /** Whether it also holds a key of a FIDO token, which ssh2 cannot use. */
  readonly hasFido: boolean;
}

/** The agent of SSH_AUTH_SOCK, whose connections can be closed even while it hangs. */
export class Agent extends OpenSSHAgent {
  readonly #streams = new Set<Socket>();

  override getStream(callback: Parameters<OpenSSHAgent["getStream"]>[0]): void {
    super.getStream((error, stream) => {
      if (stream) {
        this.#streams.add(stream as Socket);
        stream.once("close", () => this.#streams.delete(stream as Socket));
      }
      callback(error, stream);
    });
  }

  /**
   * Lists the agent's keys. ssh2's own request would silently leave out certificates and FIDO keys.
   * @throws Error if it does not answer
   */
  async identities(): Promise<Identities> {
    const answer = await new Budget(AGENT_TIMEOUT).phase<Buffer>(
      AGENT_TIMEOUT,
      ({ resolve, reject }) => {
        this.getStream((error, stream) => {
          if (!stream) return reject(error ?? new Error("no connection"));
          let received = Buffer.alloc(0);
          stream.on("data", (chunk: Buffer) => {
            received = Buffer.concat([received, chunk]);
            if (received.length < 4 || received.length < 4 + received.readUInt32BE()) return;
            resolve(received.subarray(4));
            stream.destroy();
          });
          stream.once("close", () => reject(new Error("no answer")));
          stream.write(encodeStrings(Buffer.of(REQUEST_IDENTITIES)));
        });
        return () => undefined;
      },
      () => {
        this.close();
        return new Error("no answer");
      },
    );
    return parseIdentities(answer);
  }

  close(): void {
    for (const stream of this.#streams) stream.destroy();
  }
}

/** @throws Error if the answer is no list of keys */
function parseIdentities(answer: Buffer): Identities {
  const reader = new WireReader(answer);
  if (reader.bytes(1)[0] !== IDENTITIES_ANSWER) throw new Error("the agent lists no keys");
  const found = { keys: [] as ParsedKey[], certified: [] as CertifiedKey[], hasFido: false };
  for (let left = reader.uint32(); left > 0; left -= 1) {
    const bytes = reader.string();
    // The comment.
    reader.string();
    found.hasFido ||= isFido(bytes);
    const certificate = parseCertificate(bytes, "the certificate in the ssh agent");
    const key = utils.parseKey(certificate?.publicKey ?? bytes);
    if (key instanceof Error) continue;
    if (certificate) {
      // The agent may know the key only by its certificate.
      key.getPublicSSH = () => bytes;
      found.certified.push(certified(key, certificate));
    } else found.keys.push(key);
  }
  return found;
}

/** Offers only some of an agent's keys, because sshd counts every offered key against MaxAuthTries. */
export class AgentKeys extends BaseAgent<ParsedKey> {
  override readonly sign: Agent["sign"];

  constructor(
    agent: Pick<Agent, "sign">,
    readonly keys: readonly ParsedKey[],
  ) {
    super();
    this.sign = agent.sign.bind(agent);
  }

  override getIdentities(callback: Parameters<Agent["getIdentities"]>[0]): void {
    callback(null, [...this.keys]);
  }
}
