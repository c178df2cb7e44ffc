import { isRecord, tryParseJson } from "@dt/codec/internal";
import { RpcError } from "../errors.ts";

/** Strings that accompany one call, such as a token or a tenant. Names are case-sensitive. As JSON, they may have 8 KiB. */
export type Metadata = Readonly<Record<string, string | undefined>>;

const MAX_BYTES = 8 << 10;

/** Excludes a `Map` and `Headers`, whose entries JSON would drop. */
function isMetadata(value: unknown): value is Metadata {
  return (
    isRecord(value) &&
    !(Symbol.iterator in value) &&
    Object.values(value).every((each) => each === undefined || typeof each === "string")
  );
}

/** Returns a copy. An invalid value is passed on, so that the call does not get the defaults in its place. */
export function mergeMetadata(
  defaults: Metadata | undefined,
  given: Metadata | undefined,
): Metadata {
  return [defaults, given].find((each) => !isMetadata(each ?? {})) ?? { ...defaults, ...given };
}

/** Returns null if it is empty, and DT_RPC_OPTIONS if it is invalid or too large. The error contains no value. */
export function encodeMetadata(metadata: unknown): string | RpcError | null {
  if (!isMetadata(metadata)) {
    const problems = ["metadata: must be a plain object of strings"];
    return new RpcError({ code: "DT_RPC_OPTIONS", problems });
  }
  const json = JSON.stringify(metadata);
  const bytes = Buffer.byteLength(json);
  if (bytes > MAX_BYTES) {
    const problems = [`metadata: has ${bytes} bytes as JSON, and the limit is ${MAX_BYTES}`];
    return new RpcError({ code: "DT_RPC_OPTIONS", problems });
  }
  return json === "{}" ? null : json;
}

/** Returns null if it is malformed or too large. */
export function decodeMetadata(json: string): Metadata | null {
  const bytes = Buffer.from(json);
  const value = bytes.length > MAX_BYTES ? null : tryParseJson(bytes);
  return isMetadata(value) ? Object.freeze(Object.setPrototypeOf(value, null) as Metadata) : null;
}
