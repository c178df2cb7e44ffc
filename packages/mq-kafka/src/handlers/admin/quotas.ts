import { ErrorCode } from "../../protocol/error-code.ts";

/** Responds like a Kafka broker without quota support. */
const REJECTION = {
  errorCode: ErrorCode.unsupportedVersion,
  errorMessage: "client quotas are not supported",
} as const;

export function describeQuotas(): object {
  return { ...REJECTION, entries: null };
}

export function alterQuotas(
  _host: unknown,
  { entries }: { readonly entries: readonly { readonly entity: readonly object[] }[] },
): object {
  return { entries: entries.map(({ entity }) => ({ ...REJECTION, entity })) };
}
