/**
 * Returns the environment variable with the path of a file for a run's recap. `fleet up` and `fleet preview` set it,
 * and print the recap last. Without it the program prints the recap as a diagnostic.
 */
export function recapVariable(run: "preview" | "up"): string {
  return run === "preview" ? "P2P_PREVIEW_RECAP" : "P2P_UP_RECAP";
}

/** Returns whether `fleet` has started this run, whose user then knows overrides as flags. */
export const isRunByFleet = (): boolean => process.env[recapVariable("up")] !== undefined;

/** Set to 1, it makes the recap list files and steps, and show all notes in full. `--details` sets it. */
export const DETAILS_VARIABLE = "P2P_DETAILS";

export function wantsDetails(environment: NodeJS.ProcessEnv = process.env): boolean {
  return ["1", "true"].includes(environment[DETAILS_VARIABLE] ?? "");
}

/** Words a screen for Pulumi's own commands, which have no `--details`. */
export const withDetailsVariable = (text: string): string =>
  text.replace(/--details(?=\s+(shows|says)\b)/g, `${DETAILS_VARIABLE}=1`);
