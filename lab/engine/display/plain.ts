import { type Diagnostic, type StepEvent } from "../deployment/events";
import { type Renderer } from "./record";
import { diffNote, isChange, resourceLabel, SIGNS, stepWord } from "./words";

/** One line per event, for logs and pipes. */
export class PlainRenderer implements Renderer {
  constructor(
    private readonly write: (line: string) => void,
    private readonly isPreview: boolean,
  ) {}

  stepStarted(step: StepEvent): void {
    // Skips steps that take no time in a preview, and unchanged resources.
    if (this.isPreview || step.op === "same" || step.op === "read") return;
    this.line(step, stepWord(step.op, "running", false) + diffNote(step));
  }

  stepEnded(step: StepEvent, outcome: "done" | "failed", milliseconds: number): void {
    // Unchanged resources are only counted.
    if (step.op === "same" || (this.isPreview && !isChange(step))) return;
    const duration = this.isPreview ? "" : ` (${seconds(milliseconds)})`;
    const note = this.isPreview ? diffNote(step) : "";
    this.line(step, stepWord(step.op, outcome, this.isPreview) + duration + note);
  }

  diagnostic(diagnostic: Diagnostic): void {
    const where = diagnostic.urn ? `${resourceLabel(diagnostic.urn)} ` : "";
    const severity = diagnostic.severity === "info" ? "" : `${diagnostic.severity}: `;
    const lines = diagnostic.message.trimEnd().split("\n");
    // Of a note only the first line; the report at the end has all of it.
    const isNote = diagnostic.severity === "info" && diagnostic.isStream !== true;
    for (const text of isNote ? lines.slice(0, 1) : lines) {
      this.write(`    ${where}${severity}${text}`);
    }
  }

  close(): void {
    // Every line is printed at once.
  }

  private line(step: StepEvent, text: string): void {
    this.write(` ${SIGNS[step.op]} ${resourceLabel(step.urn)} ${text}`.trimEnd());
  }
}

export function seconds(milliseconds: number): string {
  return `${(milliseconds / 1000).toFixed(2)}s`;
}
