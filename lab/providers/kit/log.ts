import { credentials } from "@grpc/grpc-js";
import { type EngineClient } from "@pulumi/pulumi/proto/engine_grpc_pb";
import { type LogSeverity } from "@pulumi/pulumi/proto/engine_pb";

/** The engine's numbers for severities. */
const SEVERITY = { debug: 0, info: 1, warning: 2, error: 3 } as const;

export type Severity = keyof typeof SEVERITY;

/** Longer lines are cut. */
const MAX_LINE = 16 * 1024;
/** Number of waiting lines from which they are sent together. */
const BATCH_FROM = 32;
/** Time limit for sending a line, in milliseconds: a busy engine takes seconds, one that has ended refuses at once. */
const LATEST = 30_000;

export interface Logger {
  /** Shown in the diagnostics after the run. */
  (severity: Severity, text: string): void;
  /** Shown only while the resource is being changed. */
  status(severity: Severity, text: string): void;
}

interface Entry {
  readonly severity: Severity;
  readonly text: string;
  readonly urn: string;
  readonly ephemeral: boolean;
}

/** Sends lines to the engine in order, one at a time. */
export class EngineLog {
  private client: EngineClient | undefined;
  private readonly waiting: Entry[] = [];
  private sending: Promise<void> | undefined;

  /**
   * @param address host:port of the engine; without one, lines are dropped
   */
  constructor(private address: string | undefined) {}

  /** Replaces the address with the one from the engine's handshake. */
  setAddress(address: string): void {
    if (address && !this.client) this.address = address;
  }

  /**
   * A logger for one resource.
   * @param mask removes the resource's secrets from a text
   */
  forResource(urn: string, mask: (text: string) => string): Logger {
    const write = (severity: Severity, text: string, ephemeral: boolean) => {
      const masked = mask(text);
      const cut =
        masked.length > MAX_LINE
          ? `${masked.slice(0, MAX_LINE)}… (${masked.length} characters)`
          : masked;
      this.waiting.push({ severity, text: cut, urn, ephemeral });
      this.sending ??= this.drain();
    };
    const log = (severity: Severity, text: string) => write(severity, text, false);
    return Object.assign(log, {
      status: (severity: Severity, text: string) => write(severity, text, true),
    });
  }

  /** Resolves when all lines so far are sent, or after `limit` milliseconds. */
  async flush(limit = LATEST): Promise<void> {
    if (!this.sending) return;
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, limit);
    });
    await Promise.race([this.sending, late]);
    clearTimeout(timer);
  }

  private async drain(): Promise<void> {
    while (this.waiting.length > 0) await this.send(this.takeNext());
    this.sending = undefined;
  }

  private takeNext(): Entry {
    const first = this.waiting.shift()!;
    if (this.waiting.length < BATCH_FROM) return first;
    const lines = [first.text];
    const belongs = (entry: Entry | undefined) =>
      entry?.severity === first.severity &&
      entry.urn === first.urn &&
      entry.ephemeral === first.ephemeral;
    while (belongs(this.waiting[0])) lines.push(this.waiting.shift()!.text);
    return { ...first, text: lines.join("\n") };
  }

  private async send(entry: Entry): Promise<void> {
    if (!this.address) return;
    // Imported on first use, because most runs log nothing and this makes starting faster.
    const { LogRequest } = await import("@pulumi/pulumi/proto/engine_pb");
    if (!this.client) {
      const { EngineClient } = await import("@pulumi/pulumi/proto/engine_grpc_pb");
      this.client = new EngineClient(this.address, credentials.createInsecure());
    }
    const request = new LogRequest();
    request.setSeverity(SEVERITY[entry.severity] as LogSeverity);
    request.setMessage(entry.text);
    request.setUrn(entry.urn);
    request.setEphemeral(entry.ephemeral);
    const client = this.client;
    // A line that cannot be sent must not fail the resource.
    await new Promise<void>((resolve) => {
      client.log(request, { deadline: Date.now() + LATEST } as never, () => resolve());
    });
  }
}
