/** The operator's ssh agent. */

import { type Socket } from "node:net";
import { BaseAgent, OpenSSHAgent, type ParsedKey } from "ssh2";
import { Budget } from "./budget";

const AGENT_TIMEOUT = 2_000;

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
   * Its public keys, without certificates and the keys of security tokens, which ssh2 cannot use.
   * @throws Error if it does not answer
   */
  async keys(): Promise<ParsedKey[]> {
    return new Budget(AGENT_TIMEOUT).phase<ParsedKey[]>(
      AGENT_TIMEOUT,
      ({ resolve, reject }) => {
        this.getIdentities((error, keys) => {
          if (error) reject(error);
          else resolve((keys ?? []) as ParsedKey[]);
        });
        return () => undefined;
      },
      () => {
        this.close();
        return new Error("no answer");
      },
    );
  }

  close(): void {
    for (const stream of this.#streams) stream.destroy();
  }
}

/** Offers only some of an agent's keys, because sshd counts every offered key against MaxAuthTries. */
export class AgentKeys extends BaseAgent<ParsedKey> {
  override readonly sign: Agent["sign"];

  constructor(
    agent: Agent,
    readonly keys: readonly ParsedKey[],
  ) {
    super();
    this.sign = agent.sign.bind(agent);
  }

  override getIdentities(callback: Parameters<Agent["getIdentities"]>[0]): void {
    callback(null, [...this.keys]);
  }
}
