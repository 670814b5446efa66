/** Runs the preview of the version that was just installed. It may be any version, so only public options are used. */

import { withoutValues } from "../../components/fleet/plan/text";
import { askForPassphrase } from "../shared/stack/session";
import { canAsk } from "../shared/terminal/confirm";
import { foreground } from "../shared/terminal/foreground";
import { summarizePreview } from "./summary";

/**
 * Prints the summary, then the recap.
 * @param command that version's `fleet preview`
 * @returns its exit code
 */
export async function previewBriefly(
  command: readonly string[],
  place: { readonly cwd: string; readonly env: NodeJS.ProcessEnv },
  passphrase?: string,
): Promise<number> {
  const chunks = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
  const code = await foreground([...command, "--json"], {
    cwd: place.cwd,
    env: {
      ...place.env,
      ...(passphrase !== undefined && { PULUMI_CONFIG_PASSPHRASE: passphrase }),
    },
    print: (stream, text) => chunks[stream].push(text),
  });
  const json = Buffer.concat(chunks.stdout).toString();
  // With --json, the recap is here.
  const rest = Buffer.concat(chunks.stderr).toString();
  // Pulumi asks only if its output is a terminal.
  if (
    code !== 0 &&
    passphrase === undefined &&
    /passphrase must be set/.test(json + rest) &&
    canAsk()
  )
    return previewBriefly(command, place, await askForPassphrase(false));
  const summary = summarizePreview(json);
  // The values of an upgrade are mostly our own files, and would bury the restarts.
  process.stdout.write(summary ? withoutValues([...summary, rest].join("\n")) : json);
  if (!summary) process.stderr.write(rest);
  return code;
}
