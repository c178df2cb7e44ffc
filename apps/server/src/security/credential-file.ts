import { parseScramSecret, tokenDigest, type ScramSecret, type TokenEntry } from "@dt/rpc";
import { saslPrep } from "@dt/rpc/internal";

/** One line of a users or tokens file: a name, white space and a value. */
interface Line {
  readonly number: number;
  readonly name: string;
  readonly value: string;
}

const LINE = /^(?<name>\S+)\s+(?<value>\S+)$/u;
const DIGEST = /^[0-9a-f]{64}$/u;
const DIGEST_OF_NOTHING = tokenDigest("");

/**
 * Parses `name SCRAM-SHA-256$...` lines, and reports errors in `problems`. The map's keys are the
 * names after SASLprep, as clients send them.
 */
export function parseUsers(text: string, problems: string[]): ReadonlyMap<string, ScramSecret> {
  const users = new Map<string, ScramSecret>();
  for (const { number, name: written, value } of parseLines(text, problems)) {
    const name = saslPrep(written) ?? written;
    const secret = parseScramSecret(value);
    if (secret === null) {
      problems.push(`line ${number}: expected a secret as printed by dt auth secret`);
    } else if (users.has(name)) {
      problems.push(`line ${number}: duplicate user ${name}`);
    } else {
      users.set(name, secret);
    }
  }
  return users;
}

/** Parses `name digest` lines, and reports errors in `problems`. A name may have several tokens. */
export function parseTokens(text: string, problems: string[]): readonly TokenEntry[] {
  const tokens: TokenEntry[] = [];
  for (const { number, name, value } of parseLines(text, problems)) {
    if (value === DIGEST_OF_NOTHING) {
      problems.push(`line ${number}: the SHA-256 of an empty token`);
    } else if (DIGEST.test(value)) {
      tokens.push({ name, sha256: value });
    } else {
      problems.push(`line ${number}: expected the SHA-256 of a token as 64 hexadecimal digits`);
    }
  }
  return tokens;
}

/** Skips empty lines and comments. Messages never quote a line, because it may contain a secret. */
function parseLines(text: string, problems: string[]): Line[] {
  return text.split("\n").flatMap((raw, index): Line[] => {
    const line = raw.trim();
    if (line === "" || line.startsWith("#")) {
      return [];
    }
    const groups = LINE.exec(line)?.groups;
    const number = index + 1;
    if (groups === undefined) {
      problems.push(`line ${number}: expected a name and a value`);
      return [];
    }
    return [{ number, name: groups["name"] ?? "", value: groups["value"] ?? "" }];
  });
}
