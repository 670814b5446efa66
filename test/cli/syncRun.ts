/** Runs `fleet sync PROVIDER --write` in this process. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { UsageError } from "../../cli/shared/terminal/usageError";
import { runSyncProvider, type SyncProviderOptions } from "../../cli/sync/provider";
import { type ProviderName } from "../../hosts/providers";

/** @param pages piped in a row; undefined: the API is asked */
export async function syncAndWrite(
  provider: ProviderName,
  inventory: string,
  pages: readonly unknown[] | undefined,
  options: SyncProviderOptions = {},
) {
  const folder = mkdtempSync(join(tmpdir(), "fleet-sync-"));
  const [file, list] = [join(folder, "f.yaml"), join(folder, "list.json")];
  writeFileSync(file, inventory);
  writeFileSync(list, (pages ?? []).map((page) => JSON.stringify(page)).join("\n"));
  let output = "";
  const spies = [process.stdout, process.stderr].map((stream) =>
    jest.spyOn(stream, "write").mockImplementation((text) => Boolean((output += String(text)))),
  );
  try {
    await runSyncProvider(provider, { file, from: pages && list, write: true, ...options }).catch(
      (error: unknown) => {
        if (!(error instanceof UsageError)) throw error;
        output += error.message;
        process.exitCode = 2;
      },
    );
    const text = readFileSync(file, "utf8");
    return {
      code: process.exitCode,
      output,
      text,
      gone: text.split("status: terminated").length - 1,
    };
  } finally {
    process.exitCode = undefined;
    for (const spy of spies) spy.mockRestore();
    rmSync(folder, { recursive: true });
  }
}
