import { createHash, timingSafeEqual } from "node:crypto";
import { is, FLAG } from "@dt/codec/internal";
import { checker } from "../util/option-check.ts";
import type {
  ClientCredentials,
  ClientExchange,
  ServerExchange,
  ServerMechanism,
  ServerStep,
} from "./mechanism.ts";
import { withSource } from "./credential-sources.ts";

const MECHANISM = "TOKEN";
const DIGEST_PATTERN = /^[0-9a-f]{64}$/;
const NOTHING = Buffer.alloc(0);

/** A token that a server accepts, and the name of its owner. */
export interface TokenEntry {
  readonly name: string;
  /** The SHA-256 of the token, as 64 lower-case hexadecimal digits. See `tokenDigest`. */
  readonly sha256: string;
}

/** Returns the stored form of a token. This is safe only for a random token of at least 128 bits. */
export function tokenDigest(token: string): string {
  return digestOf(Buffer.from(token)).toString("hex");
}

/**
 * Authenticates clients by bearer token. Every entry is compared in constant time, even after a
 * match. Throws a RangeError for an entry without a name or a valid digest.
 */
export function tokenAuth(entries: Iterable<TokenEntry>): ServerMechanism {
  const known = Array.from(listOf(entries), ({ name, sha256 }) => {
    if (name === "" || !DIGEST_PATTERN.test(sha256)) {
      throw new RangeError(`token "${name}": needs a name and a SHA-256 of 64 hexadecimal digits`);
    }
    return { name, digest: Buffer.from(sha256, "hex") };
  });
  const exchange: ServerExchange = {
    step(data): ServerStep {
      const digest = digestOf(data);
      let name: string | null = null;
      for (const entry of known) {
        if (timingSafeEqual(entry.digest, digest)) {
          name = entry.name;
        }
      }
      // An entry may hold the digest of an empty string, for example from an empty token file.
      return name === null || data.length === 0
        ? { kind: "reject", reason: "unknown token" }
        : { kind: "accept", identity: { kind: "token", name }, data: NOTHING };
    },
  };
  return { name: MECHANISM, isGuessable: false, start: () => exchange };
}

/** Options of `tokenCredentials`. */
export interface TokenCredentialsOptions {
  /** Also send the token over TCP without TLS, where an eavesdropper can read it. Default: false. */
  readonly allowPlaintext?: boolean;
}

/** Bearer token credentials. Throws a RangeError for an empty token. */
export function tokenCredentials(
  token: string,
  options: TokenCredentialsOptions = {},
): ClientCredentials {
  checker.checkOptions(options, { allowPlaintext: FLAG });
  checker.check({ token }, { token: is.string });
  const bytes = Buffer.from(token);
  if (bytes.length === 0) {
    throw new RangeError("the token is empty");
  }
  const exchange: ClientExchange = {
    first: () => bytes,
    step: () => NOTHING,
    finish() {},
  };
  const allowPlaintext = options.allowPlaintext === true;
  return withSource(
    { kind: "token", token, allowPlaintext },
    { name: MECHANISM, isReplayable: !allowPlaintext, start: () => exchange },
  );
}

function listOf(entries: Iterable<TokenEntry>): TokenEntry[] {
  const isIterable = typeof entries === "object" && entries !== null && Symbol.iterator in entries;
  const list = isIterable ? [...entries] : entries;
  checker.check({ entries: list }, { entries: is.arrayOf(is.object) });
  return list as TokenEntry[];
}

function digestOf(bytes: Uint8Array): Buffer {
  return createHash("sha256").update(bytes).digest();
}
