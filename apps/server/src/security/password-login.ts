import { scramCredentials, type ClientCredentials } from "@dt/rpc";

/** The first line without trailing control characters, which a password cannot contain. */
const FIRST_LINE = /^(?<password>[^\n]*?)\p{Cc}*(?:\n|$)/u;

/** Extracts the password from typed input or a file: the first line, including trailing spaces. */
export function passwordIn(text: string): string {
  return FIRST_LINE.exec(text)?.groups?.["password"] ?? "";
}

/**
 * Returns credentials for the password in `text`. Trailing spaces may be accidental, so rejected connections alternate
 * between the password with and without them until one is accepted. Throws a RangeError as `scramCredentials` does.
 */
export function passwordLogin(user: string, text: string): ClientCredentials {
  const password = passwordIn(text);
  const exact = scramCredentials(user, password);
  const bare = password.trimEnd();
  if (bare === password || bare === "") {
    return exact;
  }
  let next = exact;
  let other = scramCredentials(user, bare);
  return {
    ...exact,
    start() {
      const used = next;
      const unused = other;
      const exchange = used.start();
      [next, other] = [unused, used];
      return {
        first: () => exchange.first(),
        step: (challenge) => exchange.step(challenge),
        finish(data) {
          exchange.finish(data);
          [next, other] = [used, unused];
        },
      };
    },
  };
}
