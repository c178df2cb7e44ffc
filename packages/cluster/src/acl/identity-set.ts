import { saslPrep } from "@dt/rpc";

const ENTRY = /^(?<kind>[a-z]+):(?<name>.*)$/su;
/** RFC 4514 section 2.4, as OpenSSL writes it. */
const ESCAPED = /\\(?:(?<hex>[0-9A-F]{2})|(?<character>.))/gsu;

/**
 * The identities that a list of `kind:name` stands for. The name of a user counts in its SASLprep form; that of a
 * certificate may also be written with backslashes, as tools print it.
 */
export function identitySet(entries: Iterable<string>): ReadonlySet<string> {
  const identities = new Set<string>();
  for (const entry of entries) {
    const { kind = "", name = "" } = ENTRY.exec(entry)?.groups ?? {};
    identities.add(entry);
    if (kind === "scram") {
      identities.add(`scram:${saslPrep(name) ?? name}`);
    } else if (kind === "mtls") {
      identities.add(`mtls:${name.replace(ESCAPED, unescape)}`);
    }
  }
  return identities;
}

function unescape(
  _escaped: string,
  hex: string | undefined,
  character: string | undefined,
): string {
  return character ?? String.fromCharCode(Number.parseInt(hex ?? "", 16));
}
