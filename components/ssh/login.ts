/** The last two stages of a dial: key exchange with the pinned host key, and one login attempt. */

import { type Duplex } from "node:stream";
import {
  type AnyAuthMethod,
  type AuthHandlerMiddleware,
  Client,
  type ParsedKey,
  type ServerHostKeyAlgorithm,
} from "ssh2";
import { clean } from "../shared/untrusted";
import { type Budget } from "./budget";
import { type CertifiedKey, whyInvalid, whyRefused } from "./certificate";
import { type Credential, MORE_IN_AGENT, OTHER_AGENT } from "./credentials";
import { DialFailure, seconds, KEY_CHANGED, type KeyFault } from "./failure";
import { algorithmsOf, fingerprint, type HostKey, hostKeyFromWire } from "./hostKey";
import { exchangeFailed, EXCHANGES } from "./keyExchange";
import { DEADLINE } from "./limits";
import { saying } from "./output";
import { AgentKeys } from "./sshAgent";
import { allowCertificates, onRefusal, type LoginRefusal, softwareOf } from "./userAuth";

/** A message names this many certificates at most, because an agent collects one with every renewal. */
const SHOWN_CERTIFICATES = 2;

interface SshError extends Error {
  readonly level?: string;
}

/**
 * @param stream a connection whose banner has been seen and put back
 * @throws DialFailure `host-key-changed`, `login-refused`, `stalled`, `closed`
 */
export async function login(
  stream: Duplex,
  user: string,
  pinned: HostKey,
  credential: Credential,
  budget: Budget,
): Promise<Client> {
  const client = new Client();
  // Later errors show as a closed connection.
  client.on("error", () => undefined);
  // Message for a login that waits for a person, such as a check in a browser.
  let said = "";
  client.on("banner", (words) => (said = words));
  let shown: HostKey | undefined;
  const refusals: LoginRefusal[] = [];
  const failure = (error: SshError): DialFailure => {
    if (shown && !shown.bytes.equals(pinned.bytes)) return keyChanged(pinned, shown);
    if (error.message.includes("no matching host key format")) return keyMissing(pinned);
    return describe(error, user, credential, refusals, said);
  };
  const until = (event: "handshake" | "ready", stage: string, begin?: () => void) =>
    budget.phase<void>(
      DEADLINE,
      ({ resolve, reject }) => {
        const onDone = () => resolve();
        const onError = (error: SshError) => reject(failure(error));
        const onClose = () => reject(new DialFailure("closed", `closed the connection ${stage}`));
        client
          .once(event as "ready", onDone)
          .on("error", onError)
          .once("close", onClose);
        begin?.();
        return () =>
          client
            .off(event as "ready", onDone)
            .off("error", onError)
            .off("close", onClose);
      },
      (given) =>
        new DialFailure(
          "stalled",
          `stalled ${stage} (no answer within ${seconds(given)})${saying(said)}`,
        ),
    );
  await until("handshake", "in the key exchange", () => {
    client.connect({
      sock: stream,
      username: user,
      // ssh2's own timeout is off; the budget limits the time.
      readyTimeout: 0,
      // A host that dies during a long command closes nothing. This notices it within 75 s.
      keepaliveInterval: 15_000,
      keepaliveCountMax: 4,
      algorithms: {
        kex: EXCHANGES,
        serverHostKey: [...algorithmsOf(pinned.type)] as ServerHostKeyAlgorithm[],
      },
      hostVerifier: (bytes: Buffer) => {
        shown = hostKeyFromWire(bytes);
        return shown.bytes.equals(pinned.bytes);
      },
      authHandler: onceOnly(user, credential),
    });
    if (credential.certified.length > 0) allowCertificates(client);
    onRefusal(client, (refusal) => refusals.push(refusal));
  });
  try {
    await until("ready", "during the login");
  } catch (error) {
    if (error instanceof DialFailure && said !== "" && softwareOf(client) === "Tailscale")
      throw DialFailure.loginRefused(
        `Tailscale SSH ${error.kind === "stalled" ? "asks for a check in a browser" : `refuses ${user}`}; the tailnet's policy needs an ssh rule that accepts this login${saying(said)}`,
        "tailscale-ssh",
      );
    const isRefused = error instanceof DialFailure && error.kind === "login-refused";
    if (isRefused && !otherDemand(refusals) && (await credential.hasAgentMore?.()))
      throw DialFailure.loginRefused(`${error.message}; ${MORE_IN_AGENT}`, error.keyFault);
    // Without `ssh_key`, ssh may log in with the keys of an agent that we have not asked.
    if (isRefused && !error.keyFault && !credential.hasAgentMore)
      throw DialFailure.loginRefused(`${error.message}; ${OTHER_AGENT}`, undefined);
    throw error;
  }
  return client;
}

/**
 * Returns a handler that offers each key once, because sshd penalizes addresses with failed logins
 * (PerSourcePenalties).
 */
function onceOnly(user: string, credential: Credential): AuthHandlerMiddleware {
  const withFile = (key: ParsedKey): AnyAuthMethod => ({ type: "publickey", username: user, key });
  const withAgent = (agent: AgentKeys): AnyAuthMethod => ({ type: "agent", username: user, agent });
  const attempts = credential.keys.map(withFile);
  if (credential.kind === "agent") attempts.unshift(withAgent(credential.agent));
  for (const key of validFirst(credential.certified))
    attempts.push(
      credential.kind === "agent" && !key.isPrivateKey()
        ? withAgent(new AgentKeys(credential.agent, [key]))
        : withFile(key),
    );
  return (_left, _partial, next) => next(attempts.shift() ?? (false as never));
}

/** Puts valid certificates first. Expired ones are offered too, because the host's clock decides. */
function validFirst(keys: readonly CertifiedKey[]): CertifiedKey[] {
  const rank = (key: CertifiedKey): number => (whyInvalid(key.certificate, Date.now()) ? 1 : 0);
  return keys.toSorted((a, b) => rank(a) - rank(b));
}

/** Returns the refusal by which the host asks for something other than a key. */
function otherDemand(refusals: readonly LoginRefusal[]): LoginRefusal | undefined {
  return (
    refusals.find(({ isPartial }) => isPartial) ??
    refusals.find(({ methods }) => methods.length > 0 && !methods.includes("publickey"))
  );
}

/** Returns what is known about why the host has let none of the keys in. Each cause follows a semicolon. */
function causesOf(user: string, credential: Credential, refusals: readonly LoginRefusal[]): string {
  const demand = otherDemand(refusals);
  if (demand) {
    const methods = clean(demand.methods.join(" or ")).slice(0, 80);
    const what = demand.isPartial ? "accepts the key, but also asks" : "takes no keys, and asks";
    return `; the host ${what} for a login by ${methods}, which only ssh can make`;
  }
  const refused = validFirst(credential.certified).map(({ certificate }) =>
    whyRefused(certificate, user, Date.now()),
  );
  const leftOut = credential.leftOut.map(({ why }) => why);
  const causes = new Set([...refused.slice(0, SHOWN_CERTIFICATES), ...leftOut]);
  return [...causes].map((cause) => `; ${cause}`).join("");
}

function keyFaultOf(
  credential: Credential,
  refusals: readonly LoginRefusal[],
): KeyFault | undefined {
  if (otherDemand(refusals)) return "needs-ssh";
  const shown = validFirst(credential.certified).slice(0, SHOWN_CERTIFICATES);
  if (shown.some(({ certificate }) => certificate.validUntil <= Date.now())) return "expired";
  return credential.leftOut.some(({ isFido }) => isFido) ? "needs-ssh" : undefined;
}

function keyChanged(pinned: HostKey, shown: HostKey): DialFailure {
  return new DialFailure(
    "host-key-changed",
    `${KEY_CHANGED}: pinned ${pinned.type} ${fingerprint(pinned)}, shown ${shown.type} ${fingerprint(shown)}`,
  );
}

function keyMissing(pinned: HostKey): DialFailure {
  return new DialFailure(
    "host-key-changed",
    `${KEY_CHANGED}: pinned ${pinned.type} ${fingerprint(pinned)}, but no key of that type is offered`,
  );
}

function describe(
  error: SshError,
  user: string,
  credential: Credential,
  refusals: readonly LoginRefusal[],
  said: string,
): DialFailure {
  const text = clean(error.message).split("\n")[0]?.slice(0, 160) ?? "";
  const causes = causesOf(user, credential, refusals);
  if (
    credential.kind === "agent" &&
    !credential.isPicked &&
    /too many authentication failures/i.test(text)
  )
    return DialFailure.loginRefused(
      `login refused for ${user}: sshd allows fewer attempts (MaxAuthTries) than the ssh agent has keys; name the key or its .pub file with ssh_key${causes}`,
      keyFaultOf(credential, refusals),
    );
  if (error.level === "client-authentication" || /authentication failures/i.test(text))
    return DialFailure.loginRefused(
      `login refused for ${user} with ${credential.label}${causes}${saying(said)}`,
      keyFaultOf(credential, refusals),
    );
  if (error.level === "agent")
    return new DialFailure("login-refused", `login failed for ${user}: the ssh agent: ${text}`);
  if (/^Handshake failed: no matching/.test(text)) return exchangeFailed(text.slice(18));
  return new DialFailure("closed", `the connection broke: ${text}`);
}
