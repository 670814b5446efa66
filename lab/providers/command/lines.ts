/** Longest line that the official plugin reads; a longer one makes it hang. */
const MAX_LINE = 64 * 1024;

/** Splits text into lines for the live log, and truncates long ones. */
export class LineSplitter {
  private line = "";
  private foundLongLine = false;

  constructor(private readonly show: (line: string) => void) {}

  write(text: string): void {
    const parts = text.split("\n");
    parts.forEach((part, i) => {
      if (this.line.length < MAX_LINE) this.line += part.slice(0, MAX_LINE - this.line.length);
      if (i < parts.length - 1) this.flush();
    });
  }

  /** Flushes a last line without a newline. */
  end(): void {
    if (this.line) this.flush();
  }

  /** Whether a line was too long for the official plugin. */
  get hasLongLine(): boolean {
    return this.foundLongLine;
  }

  private flush(): void {
    this.foundLongLine ||= this.line.length >= MAX_LINE;
    this.show(this.line.replace(/\r$/, ""));
    this.line = "";
  }
}
