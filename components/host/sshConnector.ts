/** Implements the connector for real hosts. Nothing else outside components/ssh/ logs in to one. */

import { type Duplex } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client } from "ssh2";
import { type Connection } from "../../hosts/plan/types";
import { clean } from "../shared/untrusted";
import { Budget } from "../ssh/budget";
import { makeDialContext, withLogin } from "../ssh/dial";
import { DEADLINE } from "../ssh/limits";
import { runOnHost } from "../ssh/runOnHost";
import { scanHostKeys } from "../ssh/scan";
import { streamCommand } from "../ssh/stream";
import { type Connector } from "./connector";
import { boundToLogin } from "./operatorText";
import { probeFleet } from "./probe/probe";
import { phaseText } from "./remoteText";
import { runPhase } from "./runPhase";
import { parseVerdict } from "./verdict";

export { withConnectionPool } from "../ssh/connectionPool";
export { reportWaitsTo } from "../ssh/rateLimit";

/** The time limit for one new login, and the pause before the next one, in milliseconds. */
const [DIAL_MS, PAUSE_MS] = [15_000, 2000];

/**
 * Returns a connector that uses SSH.
 * @param parallel how many commands run at the same time
 * @param keepsAgents true to start the agent once for each connection, which pays within `withConnectionPool`
 */
export function sshConnector(parallel?: number, keepsAgents = false): Connector {
  const dials = makeDialContext(parallel);
  return {
    probe: (targets, options) => probeFleet(targets, options, keepsAgents),
    async stage(connection, script) {
      const result = await runOnHost(connection, script, dials);
      return result.ok ? errorIn(result.stdout, "the agent could not be installed") : result.reason;
    },
    runPhase: (connection, phase, stdin) => runPhase(connection, phase, stdin, dials, keepsAgents),
    disarm,
    run: (connection, script) => runOnHost(connection, script, dials),
    stream: (connection, run) =>
      streamCommand(connection, { ...run, command: boundToLogin(run.command) }, dials),
    withPorts: (connection, use) =>
      withLogin(connection, dials, new Budget(DEADLINE), (client) =>
        use((port) => openPort(client, port)),
      ),
    scanKeys: scanHostKeys,
    close: () => dials.credentials.close(),
  };
}

/** Gives `work` a connector for real hosts, and closes it afterwards. */
export async function withSsh<T>(
  work: (connector: Connector) => Promise<T>,
  keepsAgents = false,
): Promise<T> {
  const connector = sshConnector(undefined, keepsAgents);
  try {
    return await work(connector);
  } finally {
    await connector.close();
  }
}

function errorIn(output: string, fallback: string): string | undefined {
  const verdict = parseVerdict(output);
  if (!verdict.ok) return verdict.error;
  return verdict.value.ok ? undefined : (verdict.value.error ?? fallback);
}

/** Stops the host's timers over a new login. It waits for no concurrency limit, because the timers keep running. */
async function disarm(
  connection: Connection,
  stdin: string,
  timeout: number,
): Promise<string | undefined> {
  const end = performance.now() + timeout;
  for (;;) {
    const script = { command: phaseText("disarm"), stdin, deadline: DIAL_MS };
    // An open connection survives changes that block new ones, so it proves nothing.
    const login = { isNew: true, retryTimeout: end - performance.now() };
    const answer = await runOnHost(connection, { ...script, ...login });
    if (answer.ok) return errorIn(answer.stdout, "the timer could not be stopped");
    if (performance.now() + PAUSE_MS >= end)
      return `no new connection succeeded within ${Math.round(timeout / 1000)} s: ${answer.reason}`;
    await sleep(PAUSE_MS);
  }
}

function openPort(client: Client, port: number): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    client.forwardOut("127.0.0.1", 0, "127.0.0.1", port, (error, channel) => {
      if (error) reject(new Error(`nothing answers at its port ${port} (${clean(error.message)})`));
      else resolve(channel);
    });
  });
}
