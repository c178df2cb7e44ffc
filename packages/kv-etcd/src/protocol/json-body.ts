import { EtcdError, GrpcStatus, rejected } from "./etcd-error.ts";
import { MAX_VALUES } from "./messages.ts";

/** Each level of a nested transaction takes three levels of JSON. */
const MAX_DEPTH = 400;
/** Integers with this many digits may not fit in a JavaScript number. */
const WIDE_DIGITS = 16;
const INTEGER = /^-?\d+$/u;

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const Kind = { literal: 0, space: 1, separator: 2, open: 3, close: 4, string: 5 } as const;
const KINDS = new Uint8Array(256);
for (const [characters, kind] of [
  [" \t\r\n", Kind.space],
  [",:", Kind.separator],
  ["{[", Kind.open],
  ["}]", Kind.close],
  ['"', Kind.string],
] as const) {
  Buffer.from(characters).forEach((byte) => (KINDS[byte] = kind));
}

/**
 * Parses the JSON values of a request body, which follow each other as in etcd's gateway. An empty body is one empty
 * object. Long integers become strings, so that they keep all their digits. The count and depth of the values are
 * checked before they are parsed. Throws an EtcdError.
 */
export function parseBody(body: Buffer): readonly unknown[] {
  const texts: string[] = [];
  /** The current value's text up to `start`. */
  let text = "";
  let start = 0;
  let depth = 0;
  let tokens = 0;
  for (let at = 0; at < body.length;) {
    const kind = KINDS[body[at] as number];
    const from = at++;
    if (kind === Kind.space || kind === Kind.separator) {
      continue;
    }
    if (kind === Kind.string) {
      at = endOfString(body, at);
    } else if (kind === Kind.literal) {
      while (at < body.length && KINDS[body[at] as number] === Kind.literal) {
        at++;
      }
      const literal = at - from >= WIDE_DIGITS ? body.toString("latin1", from, at) : "";
      if (INTEGER.test(literal)) {
        text += `${body.toString("utf8", start, from)}"${literal}"`;
        start = at;
      }
    } else {
      depth += kind === Kind.open ? 1 : -1;
    }
    // A field has a name and a value.
    if (++tokens > 2 * MAX_VALUES || depth > MAX_DEPTH) {
      throw rejected("request is too large");
    }
    if (depth <= 0) {
      texts.push(text + body.toString("utf8", start, at));
      text = "";
      start = at;
    }
  }
  const rest = text + body.toString("utf8", start);
  if (rest.trim() !== "") {
    texts.push(rest);
  }
  return texts.length === 0 ? [{}] : texts.map(parse);
}

function endOfString(body: Buffer, from: number): number {
  let at = from;
  while (at < body.length && body[at] !== QUOTE) {
    at += body[at] === BACKSLASH ? 2 : 1;
  }
  return Math.min(at + 1, body.length);
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    // One message of the parser quotes the body, which may have a password.
    const reason = String(cause).replace(/^.* is not valid JSON$/su, "Unexpected token");
    throw new EtcdError(GrpcStatus.invalid, `the request body is not valid JSON: ${reason}`, {
      cause,
    });
  }
}
