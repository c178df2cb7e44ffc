import { randomBytes } from "node:crypto";
import { is, ANY } from "@dt/codec/internal";
import { checker } from "../util/option-check.ts";
import { saslPrep } from "./sasl-prep.ts";
import { KEY_BYTES, clientKeyOf, saltPassword, serverKeyOf, storedKeyOf } from "./scram-keys.ts";
import { decodeBase64 } from "./scram-message.ts";

/** RFC 7677 section 4. */
const MIN_ITERATIONS = 4096;
/** Limits the work that a server can demand from a client to about a second. */
const MAX_ITERATIONS = 1_000_000;
export const DEFAULT_ITERATIONS = 15_000;
const SALT_BYTES = 16;

/** The stored form of a password. It can verify the password, but cannot be used to log in. */
export interface ScramSecret {
  readonly iterations: number;
  readonly salt: Buffer;
  readonly storedKey: Buffer;
  readonly serverKey: Buffer;
}

/** Options of `makeScramSecret`. */
export interface ScramSecretOptions {
  /** 4096 to 1,000,000. Default: 15,000. */
  readonly iterations?: number;
  /** Default: 16 random bytes. */
  readonly salt?: Buffer;
}

const PATTERN =
  /^SCRAM-SHA-256\$(?<iterations>\d{4,7}):(?<salt>[^$:]+)\$(?<stored>[^$:]+):(?<server>[^$:]+)$/u;

/**
 * Derives the stored form of a password: `SCRAM-SHA-256$<iterations>:<salt>$<StoredKey>:<ServerKey>`, with base64
 * values. Rejects with a RangeError if the password is empty or contains prohibited characters.
 */
export async function makeScramSecret(
  password: string,
  options: ScramSecretOptions = {},
): Promise<string> {
  checker.checkOptions(options, { iterations: ANY, salt: ANY });
  checker.check({ password }, { password: is.string });
  const { iterations = DEFAULT_ITERATIONS, salt = randomBytes(SALT_BYTES) } = options;
  const prepared = saslPrep(password);
  if (prepared === null) {
    throw new RangeError("the password is empty or contains control characters");
  }
  if (!isIterationCount(iterations)) {
    throw new RangeError(`iterations: must be within ${MIN_ITERATIONS}..${MAX_ITERATIONS}`);
  }
  const salted = await saltPassword(prepared, salt, iterations);
  const stored = storedKeyOf(clientKeyOf(salted)).toString("base64");
  const server = serverKeyOf(salted).toString("base64");
  return `SCRAM-SHA-256$${iterations}:${salt.toString("base64")}$${stored}:${server}`;
}

/** Parses the result of `makeScramSecret`. Returns null for any other string. */
export function parseScramSecret(text: string): ScramSecret | null {
  const groups = PATTERN.exec(text)?.groups;
  if (groups === undefined) {
    return null;
  }
  const iterations = Number(groups["iterations"]);
  const salt = decodeBase64(groups["salt"] ?? "");
  const storedKey = decodeBase64(groups["stored"] ?? "");
  const serverKey = decodeBase64(groups["server"] ?? "");
  if (
    !isIterationCount(iterations) ||
    salt === null ||
    storedKey?.length !== KEY_BYTES ||
    serverKey?.length !== KEY_BYTES
  ) {
    return null;
  }
  return { iterations, salt, storedKey, serverKey };
}

export function isIterationCount(iterations: number): boolean {
  return (
    Number.isInteger(iterations) && iterations >= MIN_ITERATIONS && iterations <= MAX_ITERATIONS
  );
}
