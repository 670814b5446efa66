import {
  status,
  type handleUnaryCall,
  type sendUnaryData,
  type ServerUnaryCall,
  type ServiceError,
} from "@grpc/grpc-js";
import { Stopped } from "../deployment/outcome";
import { StepFailed } from "../deployment/steps";
import { EngineError, messageOf } from "../errors";

/**
 * Serves a call with an async function. A stopping run answers UNAVAILABLE, on which the SDK exits quietly. Invalid
 * requests are INVALID_ARGUMENT, which the SDK shows with the resource's name.
 */
export function unary<Request, Response>(
  serve: (request: Request) => Promise<Response>,
  onUnexpected: (error: unknown) => void,
): handleUnaryCall<Request, Response> {
  return (call: ServerUnaryCall<Request, Response>, callback: sendUnaryData<Response>): void => {
    // The async function turns a synchronous throw into a rejection.
    void (async () => serve(call.request))().then(
      (response) => callback(null, response),
      (error: unknown) => callback(asServiceError(error, onUnexpected)),
    );
  };
}

/** Answers an unsupported method with a message for the program's author. */
export function refuse<Request, Response>(feature: string): handleUnaryCall<Request, Response> {
  const details = `the embedded engine does not support ${feature}; use the Pulumi CLI`;
  return (_call, callback): void => callback({ code: status.UNIMPLEMENTED, details });
}

function asServiceError(
  error: unknown,
  onUnexpected: (error: unknown) => void,
): Partial<ServiceError> {
  if (error instanceof Stopped || error instanceof StepFailed) {
    return { code: status.UNAVAILABLE, details: "the run is stopping" };
  }
  if (error instanceof EngineError)
    return { code: status.INVALID_ARGUMENT, details: error.message };
  onUnexpected(error);
  return { code: status.UNKNOWN, details: messageOf(error) };
}
