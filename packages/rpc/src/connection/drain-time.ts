import { OptionCheck } from "../util/option-check.ts";

/** The longest that a Node timer waits; it takes more for 1 ms. */
const MAX_DRAIN_MS = 2 ** 31 - 1;

/** How long to wait for what is under way: `drainMs`, 24 days at most. Throws a RangeError for NaN. */
export function drainTime(drainMs: number): number {
  const check = new OptionCheck();
  check.required("drainMs", drainMs, "number");
  check.finish();
  if (Number.isNaN(drainMs)) {
    throw new RangeError("a time to drain of NaN milliseconds");
  }
  return Math.min(drainMs, MAX_DRAIN_MS);
}

/**
 * That of the options of a `close`; 0 when they name none. Programs give `close` to what calls it with arguments of its
 * own, such as the name of a signal: these are no options.
 */
export function drainTimeOf(options: { readonly drainMs?: number }): number {
  if (typeof options !== "object" || options === null) {
    return 0;
  }
  const check = new OptionCheck();
  check.spelling("", options, ["drainMs"]);
  check.finish();
  return drainTime(options.drainMs ?? 0);
}
