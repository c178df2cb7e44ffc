import { isUtf8 } from "node:buffer";
import { KvError } from "@dt/kv";
import { HttpError } from "../http-error.ts";
import { Parameters } from "../parameters.ts";
import type { Query } from "../route.ts";

const ESCAPED = /%(?<hex>[0-9a-f]{2})/giu;
const PARAMETER = /(?:^[^?]*\?|\?.*&)key=([^&]*)/u;

/**
 * Returns the key that a request names in its path or in the parameter `key`, and removes that parameter. Clients and proxies
 * resolve the segments "." and ".." of a path, but leave a parameter alone.
 */
export function takeKey({ request, rest, parameters }: Query): string {
  const key = new Parameters(parameters).text("key");
  if (key === null) {
    return keyOf(rest);
  }
  if (rest !== "") {
    throw new HttpError("DT_HTTP_REQUEST", "key: the path names a key too");
  }
  // `URLSearchParams` replaces invalid UTF-8, which would name another key.
  keyOf(PARAMETER.exec(request.url ?? "")?.[1] ?? "");
  parameters.delete("key");
  return key;
}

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
