import { EngineError, Unsupported } from "../errors";
import { type CheckFailure } from "../host/provider";
import { packageOf } from "../plan/urn";
import { fromStruct, type ValueMap } from "../wire";
import { type Context } from "./context";
import { type Registrar } from "./registrar";

export interface InvokeRequest {
  token: string;
  args: ValueMap;
  /** `<urn>::<id>`; undefined for the package's default provider. */
  provider?: string;
  version: string;
}

/**
 * Calls a provider's function.
 * @throws EngineError for functions of the engine itself that are not supported
 */
export async function invoke(
  context: Context,
  registrar: Registrar,
  request: InvokeRequest,
): Promise<{ result: ValueMap; failures: CheckFailure[] }> {
  context.outcome.check();
  const packageName = packageOf(request.token);
  if (request.token === "pulumi:pulumi:readStackResourceOutputs")
    return { result: resourceOutputs(context, request.args), failures: [] };
  if (packageName === "pulumi") {
    throw new EngineError(`the embedded engine does not support the function ${request.token}`);
  }
  const reference =
    request.provider ?? (await registrar.defaultProvider(packageName, request.version));
  const provider = context.registry.get(reference);
  const response = await context.limiter(() =>
    provider.invoke(request.token, request.args, context.isPreview),
  );
  const result = fromStruct(response.getReturn());
  context.events.known(result);
  return {
    result,
    failures: response.getFailuresList().map((failure) => ({
      property: failure.getProperty(),
      reason: failure.getReason(),
    })),
  };
}

/**
 * The outputs of every resource in the state, by URN.
 * @throws Unsupported for any other stack
 */
function resourceOutputs({ project, stack, snapshot }: Context, { stackName }: ValueMap): ValueMap {
  if (stackName !== `organization/${project}/${stack}`)
    throw new Unsupported(`reading the resources of another stack (${String(stackName)})`);
  const resources = [...snapshot.olds.values()].filter((state) => state.delete !== true);
  const outputs = resources.map(({ urn, type, outputs: own }) => [
    urn,
    { type, outputs: own ?? {} },
  ]);
  return { name: stackName, outputs: Object.fromEntries(outputs) as ValueMap };
}
