import { is, ANY } from "@dt/codec/internal";
import { checker, MAX_MS } from "../util/option-check.ts";

/** Limits `drainMs` to 24 days. Throws a RangeError for NaN. */
export function drainTime(drainMs: number): number {
  checker.check({ drainMs }, { drainMs: is.number });
  if (Number.isNaN(drainMs)) {
    throw new RangeError("drainMs must not be NaN");
  }
  return Math.min(drainMs, MAX_MS);
}

/**
 * The drain time in the options of `close`, or 0. A non-object is ignored, because `close` may be
 * used as a callback that receives other arguments, such as a signal name.
 */
export function drainTimeOf(options: { readonly drainMs?: number }): number {
  if (typeof options !== "object" || options === null) {
    return 0;
  }
  checker.checkOptions(options, { drainMs: ANY });
  return drainTime(options.drainMs ?? 0);
}
