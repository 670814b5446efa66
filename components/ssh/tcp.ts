/** The first two stages of a dial: TCP connection and SSH banner. */

import { type LookupAddress, promises as dns } from "node:dns";
import { isIP, type LookupFunction, Socket } from "node:net";
import { type Duplex } from "node:stream";
import { clean } from "../shared/untrusted";
import { type Budget } from "./budget";
import { DialFailure, seconds } from "./failure";
import { CONNECT, DEADLINE } from "./limits";

/**
 * Longest text that a server may send before its banner, in bytes (RFC 4253, 4.2 has no limit; OpenSSH accepts 8 KiB).
 */
const BANNER_BYTES = 8_192;

/** From macOS 15 on, a program without this permission gets EHOSTUNREACH (Apple's TN3179). */
const LOCAL_NETWORK =
  "if it is on your LAN, allow this terminal under Privacy & Security, Local Network, or use Apple's Terminal without tmux";

/** Resolves each name once: gateways occur many times, and Node resolves only four names at a time. */
export class Names {
  readonly #found = new Map<string, Promise<LookupAddress[]>>();

  lookup(name: string): Promise<LookupAddress[]> {
    let found = this.#found.get(name);
    if (!found) {
      found = dns.lookup(name, { all: true });
      found.catch(() => undefined);
      this.#found.set(name, found);
    }
    return found;
  }
}

/** @throws DialFailure `unresolved`, `refused`, `timed-out` */
export async function connect(
  host: string,
  port: number,
  names: Names,
  budget: Budget,
): Promise<Socket> {
  const addresses = isIP(host) ? undefined : await resolve(host, names, budget);
  const lookup: LookupFunction = (_name, options, callback) => {
    const [first] = addresses ?? [];
    if (options.all) callback(null, addresses ?? []);
    else callback(null, first?.address ?? "", first?.family);
  };
  const socket = new Socket();
  // While a caller waits, it gets the error. Later errors show as a closed connection.
  socket.on("error", () => undefined);
  budget.listenTo(() => socket.bytesRead);
  try {
    await budget.phase<void>(
      CONNECT,
      ({ resolve, reject }) => {
        const onError = (error: NodeJS.ErrnoException) => reject(describe(error));
        socket.once("connect", resolve).once("error", onError);
        socket.connect({
          host,
          port,
          ...(addresses && { lookup }),
          // Node's default of 250 ms is too short for distant addresses.
          autoSelectFamilyAttemptTimeout: 1_500,
        });
        return () => socket.off("connect", resolve).off("error", onError);
      },
      (given) => DialFailure.rejected("timed-out", `no answer within ${seconds(given)}`),
    );
  } catch (error) {
    socket.destroy();
    throw error;
  }
  socket.setNoDelay(true);
  return socket;
}

function resolve(host: string, names: Names, budget: Budget): Promise<LookupAddress[]> {
  return budget.phase<LookupAddress[]>(
    CONNECT,
    ({ resolve, reject }) => {
      names.lookup(host).then(
        (addresses) =>
          addresses.length > 0
            ? resolve(addresses)
            : reject(new DialFailure("unresolved", `the name ${host} has no address`)),
        (error: NodeJS.ErrnoException) =>
          reject(
            new DialFailure(
              "unresolved",
              error.code === "ENOTFOUND"
                ? `the name ${host} does not exist`
                : `the name ${host} cannot be looked up (${error.code})`,
            ),
          ),
      );
      return () => undefined;
    },
    (given) =>
      new DialFailure("unresolved", `looking up ${host} gave no answer within ${seconds(given)}`),
  );
}

function describe(error: NodeJS.ErrnoException): DialFailure {
  // With several addresses, Node returns all of their errors.
  const codes = (error as { errors?: NodeJS.ErrnoException[] }).errors?.map(({ code }) => code);
  const code = codes?.includes("ECONNREFUSED") ? "ECONNREFUSED" : (error.code ?? codes?.[0]);
  if (code === "ECONNREFUSED") return DialFailure.rejected("refused", "connection refused");
  if (code === "ETIMEDOUT") return DialFailure.rejected("timed-out", "no answer");
  if (code === "EHOSTUNREACH" && process.platform === "darwin")
    return DialFailure.rejected("timed-out", `no route to it (${code}); ${LOCAL_NETWORK}`);
  if (code === "EHOSTUNREACH" || code === "ENETUNREACH")
    return DialFailure.rejected("timed-out", `no route to it (${code})`);
  if (code === "ECONNRESET")
    return new DialFailure("closed", "closed the connection at once", true, "refused");
  return new DialFailure("closed", `the connection failed (${code ?? "unknown error"})`);
}

/**
 * Waits for a complete `SSH-…` line, and puts everything back into the stream for the SSH client. The key exchange,
 * which takes CPU time, is done only with servers that send it.
 *
 * @throws DialFailure `stalled`, `closed`
 */
export function awaitBanner(stream: Duplex, budget: Budget): Promise<void> {
  let heard = Buffer.alloc(0);
  return budget.phase<void>(
    DEADLINE,
    ({ resolve, reject }) => {
      const onData = (chunk: Buffer) => {
        heard = Buffer.concat([heard, chunk]);
        if (/(^|\n)SSH-[^\n]*\n/.test(heard.toString("latin1"))) {
          stream.pause();
          resolve();
        } else if (heard.length > BANNER_BYTES) {
          reject(new DialFailure("stalled", `does not speak SSH${quoted(heard)}`));
        }
      };
      const onEnd = () => reject(closed(heard));
      stream.on("data", onData).once("end", onEnd).once("close", onEnd).once("error", onEnd);
      return () => {
        stream.off("data", onData).off("end", onEnd).off("close", onEnd).off("error", onEnd);
        if (heard.length > 0 && !stream.destroyed && !stream.readableEnded) stream.unshift(heard);
      };
    },
    () =>
      new DialFailure(
        "stalled",
        heard.length === 0
          ? "accepts connections but never speaks SSH (stalled after accept)"
          : `accepts connections but does not speak SSH${quoted(heard)}`,
      ),
  );
}

/**
 * Describes a connection that was closed before the banner. OpenSSH gives a reason: `Exceeded MaxStartups`, `Not
 * allowed at this time` (PerSourcePenalties).
 */
function closed(heard: Buffer): DialFailure {
  const isPenalty = heard.includes("Not allowed at this time");
  return new DialFailure(
    "closed",
    `closed the connection before its SSH banner${quoted(heard)}`,
    !isPenalty,
    heard.includes("MaxStartups") ? "busy" : "refused",
  );
}

function quoted(heard: Buffer): string {
  const line = clean(heard.toString("utf8")).split("\n")[0]?.trim().slice(0, 80);
  return line ? `, saying ${JSON.stringify(line)}` : "";
}
