import { Metadata, status, type ServiceError } from "@grpc/grpc-js";
import { ErrorResourceInitFailed } from "@pulumi/pulumi/proto/provider_pb";
import { Status } from "@pulumi/pulumi/proto/status_pb";
import { Any } from "google-protobuf/google/protobuf/any_pb";
import { toStruct, type ValueMap } from "../../engine/wire";
import { type CheckFailure } from "./types";

/**
 * An error with its own gRPC code. Any other error is UNKNOWN, as with the official providers. For the engine UNKNOWN,
 * INTERNAL and DATA_LOSS mean that the result is not known, and every other code that nothing happened.
 */
export class ProviderError extends Error {
  constructor(
    message: string,
    readonly code: status = status.UNKNOWN,
  ) {
    super(message);
  }
}

/** The resource exists but is not initialised: the engine keeps its ID and outputs, and updates it in the next run. */
export class PartialFailure extends Error {
  constructor(
    readonly reasons: readonly string[],
    /** Undefined in an update, which keeps the ID. */
    readonly id: string | undefined,
    readonly outputs: ValueMap,
  ) {
    super(reasons.join("; "));
  }
}

/** Thrown by an invoke for invalid arguments, with a reason for each. */
export class InvalidArguments extends Error {
  constructor(readonly failures: readonly CheckFailure[]) {
    super(failures.map(({ property, reason }) => `${property}: ${reason}`).join("; "));
  }
}

/** What a request adds to its errors. */
export interface ErrorDressing {
  mask(text: string): string;
  seal(outputs: ValueMap): ValueMap;
  /** ID and inputs of the request's resource. */
  readonly id: string;
  readonly inputs: ValueMap;
}

/** Converts any thrown value for gRPC: masked message, code, and for a partial failure the details in Go's encoding. */
export function toServiceError(error: unknown, dressing: ErrorDressing): ServiceError {
  const message = dressing.mask(error instanceof Error ? error.message : String(error));
  const code = codeOf(error);
  const metadata = new Metadata();
  if (error instanceof PartialFailure) {
    const detail = new ErrorResourceInitFailed()
      .setId(error.id ?? dressing.id)
      .setProperties(toStruct(dressing.seal(error.outputs)))
      .setInputs(toStruct(dressing.inputs))
      .setReasonsList(error.reasons.map((reason) => dressing.mask(reason)));
    const any = new Any();
    any.pack(detail.serializeBinary(), "pulumirpc.ErrorResourceInitFailed");
    const sent = new Status();
    sent.setCode(code);
    sent.setMessage(message);
    sent.addDetails(any);
    metadata.add("grpc-status-details-bin", Buffer.from(sent.serializeBinary()));
  }
  return { name: "ServiceError", message, details: message, code, metadata };
}

function codeOf(error: unknown): status {
  if (error instanceof ProviderError) return error.code;
  if (error instanceof DOMException && error.name === "TimeoutError")
    return status.DEADLINE_EXCEEDED;
  if (error instanceof DOMException && error.name === "AbortError") return status.CANCELLED;
  return status.UNKNOWN;
}
