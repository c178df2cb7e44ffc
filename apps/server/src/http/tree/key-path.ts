import { isUtf8 } from "node:buffer";
import { KvError } from "@dt/kv";

const ESCAPED = /%(?<hex>[0-9a-f]{2})/giu;

/**
 * Decodes the key in a path. Any byte may be percent-encoded, including a separator as `%2F`. Throws DT_KV_KEY_UTF8.
 */
export function keyOf(rest: string): string {
  const bytes = Buffer.from(
    rest.replace(ESCAPED, (_escaped, hex: string) => String.fromCharCode(Number.parseInt(hex, 16))),
    "latin1",
  );
  if (!isUtf8(bytes)) {
    throw new KvError({ code: "DT_KV_KEY_UTF8", reason: "the key is not well-formed UTF-8" });
  }
  return bytes.toString("utf8");
}
