/**
 * Environment variable with the path of a file for a run's recap. `fleet up` and `fleet preview` set it, and print the
 * recap last. Without it the program prints the recap as a diagnostic.
 */
export function recapVariable(run: "preview" | "up"): string {
  return run === "preview" ? "P2P_PREVIEW_RECAP" : "P2P_UP_RECAP";
}
