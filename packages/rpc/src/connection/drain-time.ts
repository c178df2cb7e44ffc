import { is } from "@dt/codec/internal";
import { ANY, checker, MAX_MS, openOptions } from "../util/option-check.ts";

/** How long to wait for what is under way: `drainMs`, 24 days at most. Throws a RangeError for NaN. */
export function drainTime(drainMs: number): number {
  checker.check({ drainMs }, { drainMs: is.number });
  if (Number.isNaN(drainMs)) {
    throw new RangeError("a time to drain of NaN milliseconds");
  }
  return Math.min(drainMs, MAX_MS);
}

/**
 * That of the options of a `close`; 0 when they name none. Programs give `close` to what calls it with arguments of its
 * own, such as the name of a signal: these are no options.
 */
export function drainTimeOf(options: { readonly drainMs?: number }): number {
  if (typeof options !== "object" || options === null) {
    return 0;
  }
  checker.check({ options }, { options: openOptions({ drainMs: ANY }, "", ANY) });
  return drainTime(options.drainMs ?? 0);
}
