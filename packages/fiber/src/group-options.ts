import { FiberError } from "./fiber-error.ts";
import type { FiberGroupOptions } from "./api.ts";

export type ResolvedGroupOptions = Readonly<Required<FiberGroupOptions>>;

/** The default values of `FiberGroupOptions`. A test compares them with the doc comments. @public */
export const GROUP_DEFAULTS = {
  priority: 1,
  maxQueuedTasks: 100_000,
} as const;

const KNOWN_KEYS: readonly string[] = ["onError", "priority", "maxQueuedTasks"];

/** Validates the options and applies defaults. Throws DT_FIBER_OPTIONS listing every problem. */
export function resolveGroupOptions(options: FiberGroupOptions): ResolvedGroupOptions {
  const problems: string[] = [];
  for (const key of Object.keys(options)) {
    if (!KNOWN_KEYS.includes(key)) {
      problems.push(`${key} is not an option`);
    }
  }
  const priority = options.priority ?? GROUP_DEFAULTS.priority;
  if (priority !== 0 && priority !== 1 && priority !== 2) {
    problems.push(`priority must be 0, 1 or 2, got ${priority}`);
  }
  const maxQueuedTasks = options.maxQueuedTasks ?? GROUP_DEFAULTS.maxQueuedTasks;
  if (!Number.isInteger(maxQueuedTasks) || maxQueuedTasks < 1) {
    problems.push(`maxQueuedTasks must be an integer of at least 1, got ${maxQueuedTasks}`);
  }
  if (problems.length > 0) {
    throw new FiberError({ code: "DT_FIBER_OPTIONS", problems });
  }
  return Object.freeze({ onError: options.onError ?? null, priority, maxQueuedTasks });
}
