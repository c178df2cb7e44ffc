import { scramCredentials, type ClientCredentials } from "@dt/rpc";

/** The first line, without tabs and the like at its end: no password has control characters. */
const FIRST_LINE = /^(?<password>[^\n]*?)\p{Cc}*(?:\n|$)/u;

/** The password in a text that was typed or read from a file. Blanks at its end belong to it. */
export function passwordIn(text: string): string {
  return FIRST_LINE.exec(text)?.groups?.["password"] ?? "";
}

/**
 * Logs in with the password in `text`. Blanks at its end may also be there by accident: after a refusal the next
 * connection tries it without them, and so in turn until one is accepted. Throws a RangeError as `scramCredentials`
 * does.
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
