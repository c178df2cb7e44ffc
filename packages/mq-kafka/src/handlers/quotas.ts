import { ErrorCode } from "../protocol/error-code.ts";

/** As of a Kafka that keeps none. */
const REFUSED = {
  errorCode: ErrorCode.unsupportedVersion,
  errorMessage: "quotas are not kept here",
} as const;

export function describeQuotas(): object {
  return { ...REFUSED, entries: null };
}

export function alterQuotas(
  _host: unknown,
  { entries }: { readonly entries: readonly { readonly entity: readonly object[] }[] },
): object {
  return { entries: entries.map(({ entity }) => ({ ...REFUSED, entity })) };
}
