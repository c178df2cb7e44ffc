/** The number of requests by result: `ok`, an error code, or a protocol's status such as `http 400`. */
export type Outcomes = Record<string, number>;

export function count(outcomes: Outcomes, result: string): void {
  outcomes[result] = (outcomes[result] ?? 0) + 1;
}

/** The most specific code of an error, or its message if it has none. */
export function codeOf(error: unknown): string {
  const { remoteCode, code, message } = error as Record<string, unknown>;
  return String([remoteCode, code, message].find((each) => typeof each === "string") ?? error);
}

export function formatOutcomes(outcomes: Outcomes): string {
  return Object.entries(outcomes)
    .map(([result, times]) => `${result}: ${times}`)
    .join(", ");
}
