import { saslPrep } from "@dt/rpc/internal";

const ENTRY = /^(?<kind>[a-z]+):(?<name>.*)$/su;
/** Escapes of RFC 4514 section 2.4, as OpenSSL prints them. */
const ESCAPED = /\\(?:(?<hex>[0-9A-F]{2})|(?<character>.))/gsu;

/**
 * Expands a list of `kind:name` entries to the identities that they match. User names are normalized
 * with SASLprep. Certificate names may contain backslash escapes, as tools print them.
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
