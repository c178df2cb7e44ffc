import type * as z from "zod";

/**
 * Parses an entry of the cluster metadata, and adds what is wrong with it to `problems`. `resolve` throws an error with
 * `fault.problems` if the entry's options are invalid. Returns null if there are any problems.
 */
export function parseEntry<T extends { readonly options: object }>(
  schema: z.ZodType<T>,
  value: unknown,
  resolve: (options: T["options"]) => unknown,
  problems: string[],
): T | null {
  const { data, error } = schema.safeParse(value);
  for (const { path, message } of error?.issues ?? []) {
    problems.push(`${path.join(".") || "entry"}: ${message}`);
  }
  try {
    if (data !== undefined) {
      resolve(data.options);
    }
  } catch (thrown) {
    const found = (thrown as { fault?: { problems?: readonly string[] } }).fault?.problems;
    if (found === undefined) {
      throw thrown;
    }
    problems.push(...found.map((problem) => `options.${problem}`));
  }
  return problems.length > 0 ? null : (data ?? null);
}
