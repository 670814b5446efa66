import { statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { findPulumiCli } from "../../components/shared/pulumiFiles/executables";
import { silent } from "../../lab/fleet/progress";
import { ensurePulumi } from "../../lab/fleet/pulumiCli";
import { run } from "../../lab/fleet/run";
import { itUnless } from "../skip";

/** An installed or downloaded CLI has the official language host. */
const isInstalled = findPulumiCli(process.env["PATH"] ?? "") !== undefined;

describe("the language host of a built CLI", () => {
  itUnless(isInstalled && "the Pulumi CLI is installed, so none is built")(
    "is beside the CLI, is built once, and names its argument",
    async () => {
      const cli = await ensurePulumi(silent);
      expect(basename(dirname(cli))).toMatch(/^pulumi-host-/);
      // A link to the built one, which was not built again for this folder.
      expect(statSync(cli).nlink).toBeGreaterThan(1);
      const made = statSync(dirname(cli)).ctimeMs;
      expect(await ensurePulumi(silent)).toBe(cli);
      expect(statSync(dirname(cli)).ctimeMs).toBe(made);
      const host = await run([join(dirname(cli), "pulumi-language-nodejs")]);
      expect(host).toMatchObject({ code: 2, stderr: expect.stringContaining("ENGINE_ADDRESS") });
    },
  );
});
