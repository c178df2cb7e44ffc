import { ErrorCode } from "../protocol/error-code.ts";
import type { KafkaHost } from "../kafka-host.ts";

/** As of a Kafka that keeps none. */
const REFUSED = {
  errorCode: ErrorCode.aclsRefused,
  errorMessage: "rights are given with: dt auth grant",
} as const;

export function describeAcls(): object {
  return REFUSED;
}

/** An answer for each that is created, or for each filter by which some are deleted. */
export function changeAcls(
  _host: KafkaHost,
  request: { readonly creations?: readonly unknown[]; readonly filters?: readonly unknown[] },
): object {
  return { results: (request.creations ?? request.filters ?? []).map(() => REFUSED) };
}
