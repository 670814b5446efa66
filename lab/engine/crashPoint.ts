/** Points of a run at which the crash tests kill the engine. The next run has to recover. */
export type Boundary = "before-call" | "after-call" | "before-save" | "after-save";

const counts = new Map<string, number>();

/**
 * For the crash tests. PULUMI_ENGINE_CRASH_AT=`<boundary>:<n>[:<method>]` kills this process with SIGKILL at the n-th
 * pass of that boundary, counted for one provider method if one is named.
 */
export function crashPoint(boundary: Boundary, method = ""): void {
  const setting = process.env["PULUMI_ENGINE_CRASH_AT"];
  if (setting === undefined) return;
  const [wantedBoundary, number, wantedMethod] = setting.split(":");
  if (boundary !== wantedBoundary || (wantedMethod ?? method) !== method) return;
  const count = (counts.get(setting) ?? 0) + 1;
  counts.set(setting, count);
  if (count === Number(number)) process.kill(process.pid, "SIGKILL");
}
