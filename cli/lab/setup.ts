import { Command } from "commander";
import { parseParts } from "../../lab/fleet/services";
import { guarded } from "./action";
import { progress } from "./progress";

export function setupCommand(): Command {
  return new Command("setup")
    .description("install what a lab needs and make what labs share; `up` does it by itself")
    .option(
      "--with <services>",
      "also what these need: tailnet, cloudflare, pulumi (the real CLI), monitoring",
    )
    .action(
      guarded(async (options: { with?: string }) => {
        const { prepareMachine } = await import("../../lab/fleet/machineCheck");
        const { fillCache } = await import("../../lab/fleet/cache");
        const parts = options.with === undefined ? [] : parseParts(options.with);
        const shown = progress();
        try {
          await prepareMachine(shown);
          const { base, wheels } = await fillCache(shown);
          shown.step(`ready: ${base}, ${wheels}`);
          if (parts.includes("pulumi")) {
            const { ensurePulumi } = await import("../../lab/fleet/pulumiCli");
            shown.step(`ready: ${await ensurePulumi(shown)}`);
          }
          if (parts.includes("tailnet")) {
            const { fillTailnetCache } = await import("../../lab/fleet/tailnetCache");
            shown.step(`ready: ${(await fillTailnetCache(shown)).mirror}`);
          }
          if (parts.includes("cloudflare")) {
            const { fillCloudflaredCache } = await import("../../lab/fleet/cloudflaredCache");
            shown.step(`ready: ${await fillCloudflaredCache(shown)}`);
          }
          if (parts.includes("monitoring")) {
            const { fillMonitoringCache } = await import("../../lab/fleet/monitoringCache");
            shown.step(`ready: ${await fillMonitoringCache(shown)}`);
          }
        } finally {
          shown.stop();
        }
      }),
    );
}
