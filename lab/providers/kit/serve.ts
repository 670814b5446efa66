import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import { type ProviderState } from "./call";
import { endWithEngine } from "./lifecycle";
import { listen } from "./listen";
import { EngineLog } from "./log";
import { createService } from "./service";
import { type ProviderSpec } from "./types";

/**
 * Runs a provider as an engine plugin until the engine ends it.
 * @param argv arguments of the process; the first one that is not a flag is the engine's address
 */
export async function serve<Config>(
  spec: ProviderSpec<Config>,
  argv: readonly string[] = process.argv.slice(2),
): Promise<void> {
  endWithEngine(() => spec.onExit?.());
  const state: ProviderState<Config> = {
    spec,
    log: new EngineLog(argv.find((argument) => /^[^-].*:\d+$/.test(argument))),
    config: undefined,
    isConfigured: false,
  };
  await listen(ResourceProviderService, createService(state) as never);
}
