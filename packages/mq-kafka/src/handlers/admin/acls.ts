import { ErrorCode } from "../../protocol/error-code.ts";
import type { KafkaHost } from "../../kafka-host.ts";

/** Responds like a Kafka broker without an authorizer. */
const REJECTION = {
  errorCode: ErrorCode.securityDisabled,
  errorMessage: "Kafka ACLs are not supported; grant permissions with: dt auth grant",
} as const;

export function describeAcls(): object {
  return REJECTION;
}

/** Returns one rejection per creation or deletion filter. */
export function changeAcls(
  _host: KafkaHost,
  request: { readonly creations?: readonly unknown[]; readonly filters?: readonly unknown[] },
): object {
  return { results: (request.creations ?? request.filters ?? []).map(() => REJECTION) };
}
