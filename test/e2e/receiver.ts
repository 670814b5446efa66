/** Fake Slack, Discord and dead man's switch, in the lab's own network. */

import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { type Lab } from "../../lab/fleet/lab";
import { LAB_ADDRESS } from "../../lab/fleet/network";
import { until } from "../../lab/fleet/until";

const PORT = 9099;

export interface Message {
  /** `/slack`, `/discord` or `/watchdog`. */
  readonly path: string;
  /** Address of the monitor that sent it. */
  readonly from: string;
  /** Status of the response. */
  readonly status: number;
  readonly title: string;
  readonly text: string;
}

interface Line {
  readonly ready?: true;
  readonly path: string;
  readonly from: string;
  readonly status: number;
  readonly body: {
    /** Plain messages to Slack and to Discord. */
    readonly text?: string;
    readonly content?: string;
    readonly attachments?: readonly { readonly title?: string; readonly text?: string }[];
    readonly embeds?: readonly { readonly title?: string; readonly description?: string }[];
  };
}

export class Receiver {
  readonly messages: Message[] = [];
  private isReady = false;

  private constructor(private readonly child: ChildProcess) {
    if (child.stdout === null) throw new Error("the receiver has no output");
    createInterface({ input: child.stdout }).on("line", (line) => this.take(line));
  }

  static async start(lab: Lab): Promise<Receiver> {
    const script = join(__dirname, "receiver.py");
    const [command = "", ...argv] = lab.argv(["python3", "-IB", script, LAB_ADDRESS, `${PORT}`]);
    const receiver = new Receiver(spawn(command, argv, { stdio: ["pipe", "pipe", "inherit"] }));
    if (!(await until(() => receiver.isReady, 60_000))) throw new Error("no receiver");
    return receiver;
  }

  url(path: string): string {
    return `http://${LAB_ADDRESS}:${PORT}${path}`;
  }

  /** Sets the response for all further requests to this path. */
  answer(path: string, status: number): void {
    this.child.stdin?.write(`${path} ${status}\n`);
  }

  /** Notifications that were accepted, starting at index `from`. */
  told(path: string, from = 0): Message[] {
    return this.messages
      .slice(from)
      .filter((message) => message.path === path && message.status === 200);
  }

  /** Waits for a message with this title. @returns how long it took in seconds, or undefined */
  async heard(
    path: string,
    title: RegExp,
    seconds: number,
    from = 0,
  ): Promise<Message | undefined> {
    const find = () => this.told(path, from).find((message) => title.test(message.title));
    await until(() => find() !== undefined, seconds * 1000, 500);
    return find();
  }

  stop(): void {
    this.child.stdin?.end();
  }

  private take(line: string): void {
    const { ready, path, from, status, body } = JSON.parse(line) as Line;
    if (ready) this.isReady = true;
    else {
      const [slack, discord] = [body.attachments?.[0], body.embeds?.[0]];
      const title = slack?.title ?? discord?.title ?? "";
      const text = slack?.text ?? discord?.description ?? body.text ?? body.content ?? "";
      this.messages.push({ path, from, status, title, text });
    }
  }
}
