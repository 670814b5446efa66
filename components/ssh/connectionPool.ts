/** Open SSH logins. During a run they are used again, because hosts may limit new connections (`ufw limit ssh`). */

import { EventEmitter, once } from "node:events";
import { type Client } from "ssh2";
import { Budget } from "./budget";
import { BUSY_LOGIN, CONNECT, FRESH_LOGIN, IDLE, MAX_IDLE_LOGINS } from "./limits";
import { type Line } from "./line";
import { noteDown, recentAnswer, storeAnswers } from "./recentAnswers";

const open = new Set<Login>();
/** Logins that nobody uses, oldest first, with the timers that close them. */
const idle = new Map<Login, NodeJS.Timeout>();
/** The number of running calls of `withConnectionPool`. */
let keepers = 0;
/** Emits a login's key when its user has released or closed it. */
const freed = new EventEmitter().setMaxListeners(0);

export class Login {
  private commands = 0;
  private releasedAt = -Infinity;

  /**
   * @param endpoint the sshd
   * @param key equal for logins that can replace each other
   */
  constructor(
    readonly client: Client,
    private readonly line: Line,
    readonly endpoint: string,
    readonly key: string,
  ) {
    open.add(this);
    client.once("close", () => {
      // A limit does not end connections. The host has probably gone down, so a refusal is not worth waiting for.
      if (this.isOpen && !recentAnswer(endpoint)?.hasLimit) noteDown(endpoint);
      this.close();
    });
  }

  get isOpen(): boolean {
    return open.has(this);
  }

  /** True if the host has answered a moment ago. Some gateways hang up after the first command, so that proves nothing. */
  get isFresh(): boolean {
    return this.commands > 1 && performance.now() - this.releasedAt < FRESH_LOGIN;
  }

  /** Checks with one round trip that the host still answers. A host that was reset or cut off closes nothing. */
  async answers(): Promise<boolean> {
    const asked = new Budget(CONNECT).phase<void>(
      CONNECT,
      ({ resolve }) => {
        // ssh2 has no ping. Every server answers the cancellation of a forwarding that does not exist, and does nothing.
        this.client.unforwardIn("127.0.0.1", 1, () => resolve());
        return () => undefined;
      },
      () => new Error("no answer"),
    );
    return asked.then(
      () => this.isOpen,
      () => false,
    );
  }

  /** Takes the login out of the idle ones. */
  take(): void {
    clearTimeout(idle.get(this));
    idle.delete(this);
  }

  /** Keeps the login for later use during a run, and closes it otherwise. */
  release(): void {
    if (keepers === 0 || !this.isOpen) return this.close();
    const timer = setTimeout(() => this.close(), IDLE);
    idle.set(this, timer);
    this.commands += 1;
    this.releasedAt = performance.now();
    freed.emit(this.key);
    if (idle.size > MAX_IDLE_LOGINS) idle.keys().next().value?.close();
  }

  close(): void {
    this.take();
    open.delete(this);
    this.line.hangUp();
    freed.emit(this.key);
  }
}

interface TakenLogin {
  readonly login: Login;
  /** Resolves after at most one round trip. If that is false, the login is closed, and so are the idle ones like it. */
  readonly answers: Promise<boolean>;
}

/**
 * Takes an idle login, and begins to check that it still answers. Each runs one command at a time, because sshd may
 * have `MaxSessions 1`. If all of the host's are in use, this waits a moment for one.
 * @param trustsFresh leaves the check out for a login that has just answered
 */
export async function takeIdle(key: string, trustsFresh: boolean): Promise<TakenLogin | undefined> {
  const others = () => [...idle.keys()].filter((login) => login.key === key);
  const areAllBusy = () => others().length === 0 && open.values().some((one) => one.key === key);
  if (keepers > 0 && areAllBusy()) {
    const signal = AbortSignal.timeout(BUSY_LOGIN);
    while (areAllBusy() && !signal.aborted) await once(freed, key, { signal }).catch(() => []);
  }
  const login = others().at(-1);
  if (!login) return undefined;
  login.take();
  if (trustsFresh && login.isFresh) return { login, answers: Promise.resolve(true) };
  const answers = login.answers().then((hasAnswered) => {
    if (!hasAnswered) for (const stale of [login, ...others()]) stale.close();
    return hasAnswered;
  });
  return { login, answers };
}

/** Returns whether the sshd answers over a connection that is already open. */
export async function answersOverOpenLogin(endpoint: string): Promise<boolean> {
  const newest = [...open].filter((login) => login.endpoint === endpoint).at(-1);
  return newest !== undefined && newest.answers();
}

/** Runs `work`. Logins made meanwhile stay open for its later commands, and are closed when it ends. */
export async function withConnectionPool<T>(work: () => Promise<T>): Promise<T> {
  keepers += 1;
  try {
    return await work();
  } finally {
    keepers -= 1;
    if (keepers === 0) {
      for (const login of idle.keys()) login.close();
      storeAnswers();
    }
  }
}
