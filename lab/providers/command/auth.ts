import { connect as connectSocket } from "node:net";
import { type AuthHandlerMiddleware, type AuthenticationType, utils } from "ssh2";
import { type Endpoint } from "./inputs";

type Attempt = Parameters<Parameters<AuthHandlerMiddleware>[2]>[0];

/** One login attempt: offers the next method after a refusal, and records what was tried. */
export interface Login {
  readonly handler: AuthHandlerMiddleware;
  /** SSH's names of the methods. */
  readonly attempted: readonly string[];
}

/**
 * An endpoint's login methods in order: private key, password (also keyboard-interactive), agent. A named agent has to
 * respond even if there is a key or a password.
 * @throws Error for a key that cannot be read; the message contains nothing of it
 */
export async function findLoginMethods(endpoint: Endpoint): Promise<readonly LoginMethod[]> {
  const methods = [...keyMethods(endpoint), ...passwordMethods(endpoint)];
  const agent = endpoint.agentSocketPath ?? (process.env["SSH_AUTH_SOCK"] || undefined);
  if (agent === undefined) return methods;
  await reachAgent(agent);
  return [...methods, { type: "agent", username: endpoint.user, agent }];
}

/**
 * Tries each of SSH's methods once. Agent and private key are the same method, so the agent is not tried after a
 * refused key.
 */
export function createLogin(methods: readonly LoginMethod[]): Login {
  const attempted: string[] = [];
  const handler = ((left: AuthenticationType[] | null, _partial, next) => {
    const sshName = ({ type }: LoginMethod) => (type === "agent" ? "publickey" : type);
    const method = methods.find(
      (one) => !attempted.includes(sshName(one)) && (left?.includes(sshName(one)) ?? true),
    );
    if (!method) return next(false as unknown as Attempt);
    attempted.push(sshName(method));
    return next(method as Attempt);
  }) as AuthHandlerMiddleware;
  return { handler, attempted };
}

export type LoginMethod =
  | { type: "publickey"; username: string; key: ReturnType<typeof readKey> }
  | { type: "password"; username: string; password: string }
  | { type: "keyboard-interactive"; username: string; prompt: Prompt }
  | { type: "agent"; username: string; agent: string };

type Prompt = (
  name: string,
  instructions: string,
  language: string,
  prompts: readonly unknown[],
  finish: (answers: string[]) => void,
) => void;

function keyMethods(endpoint: Endpoint): LoginMethod[] {
  if (endpoint.privateKey === undefined) return [];
  const key = readKey(endpoint.privateKey, endpoint.privateKeyPassword);
  return [{ type: "publickey", username: endpoint.user, key }];
}

function passwordMethods({ user: username, password }: Endpoint): LoginMethod[] {
  if (password === undefined) return [];
  const prompt: Prompt = (_name, _instructions, _language, prompts, finish) => {
    finish(prompts.map(() => password));
  };
  return [
    { type: "password", username, password },
    { type: "keyboard-interactive", username, prompt },
  ];
}

function readKey(text: string, passphrase: string | undefined) {
  const key = utils.parseKey(text, passphrase);
  if (!(key instanceof Error)) return Array.isArray(key) ? key[0]! : key;
  if (/encrypted/i.test(key.message) && passphrase === undefined) {
    throw new Error("ssh: this private key is passphrase protected");
  }
  throw new Error(`ssh: the private key cannot be read: ${key.message}`);
}

/**
 * Leaves the connection open, as the official plugin does.
 * @throws Error in the official words if the agent does not respond
 */
function reachAgent(path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const socket = connectSocket({ path });
    socket.once("connect", () => {
      socket.unref();
      resolve();
    });
    socket.once("error", (error: NodeJS.ErrnoException) => {
      socket.destroy();
      const why = error.code === "ENOENT" ? "no such file or directory" : "connection refused";
      const said =
        path === "" ? "dial unix: missing address" : `dial unix ${path}: connect: ${why}`;
      reject(new Error(said));
    });
  });
}
