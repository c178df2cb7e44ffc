import { is, type Remedies, type Rule, type Rules } from "@dt/codec/internal";
import type { SeekTarget } from "../command/find.ts";
import { checker } from "../errors.ts";

export const FETCH_BYTES: Rule = is.integer(1, 1 << 30);
export const SHORT_STRING: Rule = is.matching(
  "a string of up to 249 characters",
  (text: unknown) => typeof text === "string" && text.length <= 249,
);

export const NAME: Rule = is.matching(
  "a string of 1 to 249 characters",
  (name) => name !== "" && SHORT_STRING(name, "", []),
);

/** The rules of the positional arguments, by name. */
const ARGUMENTS = {
  channel: is.matching(
    "a channel with call(), such as a RaftClient",
    (channel: { call?: unknown } | null) => typeof channel?.call === "function",
  ),
  group: NAME,
  queue: NAME,
  topics: is.matching(
    "one or more topic names",
    (topics: readonly unknown[]) =>
      topics.length > 0 && topics.every((topic) => typeof topic === "string"),
  ),
  handler: is.func,
};

/** Applies the defaults. Throws DT_MQ_OPTIONS with every problem of the options and of the other arguments. */
export function resolveOptions<T extends object>(
  input: unknown,
  defaults: T,
  rules: Rules,
  others: Partial<Record<keyof typeof ARGUMENTS, unknown>> = {},
  remedies?: Remedies,
): T {
  const problems: string[] = [];
  for (const name in others) {
    const key = name as keyof typeof ARGUMENTS;
    ARGUMENTS[key](others[key], name, problems);
  }
  const options = checker.fill(
    is.object(input, "options", problems) ? input : {},
    defaults,
    rules,
    problems,
    "",
    remedies,
  );
  checker.reject(problems);
  return options;
}

export function isSeekTarget(target: unknown): target is SeekTarget | { readonly offset: number } {
  if (typeof target !== "object" || target === null) {
    return target === "earliest" || target === "latest";
  }
  const values: readonly unknown[] = Object.values(target);
  return (
    ("offset" in target || "timestampMs" in target) &&
    values.length === 1 &&
    Number.isSafeInteger(values[0]) &&
    Number(values[0]) >= 0
  );
}
