import { scramCredentials, type ClientCredentials } from "@dt/rpc";
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import { readLimitedFile } from "../documents/input-limits.ts";

/** The first line without trailing control characters, which a password cannot contain. */
const FIRST_LINE = /^(?<password>[^\n]*?)\p{Cc}*(?:\n|$)/u;

/** Reads a file of passwords, tokens or certificates. It is UTF-8, or UTF-16 with a byte order mark, as Windows PowerShell writes it. */
export function readCredentialFile(file: string): string {
  const bytes = readLimitedFile(file);
  return new TextDecoder(getBOMEncoding(bytes) ?? "utf-8").decode(bytes);
}

/** Extracts the password from typed input or a file: the first line, including trailing spaces. */
export function passwordIn(text: string): string {
  return FIRST_LINE.exec(text)?.groups?.["password"] ?? "";
}

/** Returns credentials for the password in `text`. Throws a RangeError as `scramCredentials` does. */
export function passwordLogin(user: string, text: string): ClientCredentials {
  const password = passwordIn(text);
  return Object.assign(scramCredentials(user, password), { endsInSpace: /\s$/u.test(password) });
}

/** Whether these credentials have a password that ends in a space, which may be an accident. */
export function endsInSpace(credentials: ClientCredentials | null | undefined): boolean {
  return (
    credentials !== null &&
    credentials !== undefined &&
    "endsInSpace" in credentials &&
    credentials.endsInSpace === true
  );
}
