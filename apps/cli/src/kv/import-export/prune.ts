import { KvError, type KvClient } from "@dt/kv";
import type { Progress } from "../../progress.ts";
import type { Terminal } from "../../terminal.ts";
import type { ImportPlan } from "./import-plan.ts";
import { interrupted, retry, untilStopped } from "./import.ts";
import { requireConfirmation } from "../../prompt.ts";

/** Up to this many keys are removed without confirmation. */
const FEW_KEYS = 10;
const DELETES_IN_FLIGHT = 64;

/** Requires confirmation before many keys are removed, because the prefix or the file may be wrong. */
export async function confirmRemoval(
  terminal: Terminal,
  { missing }: ImportPlan,
  prefix: string,
  isConfirmed: boolean,
): Promise<void> {
  if (isConfirmed || missing.length <= FEW_KEYS) {
    return;
  }
  const where = prefix === "" ? "the whole tree" : prefix;
  const what = `${missing.length} keys of ${where} are not in the file`;
  const problem = `${what}; nothing was changed. List them with --dry-run, or remove them with --yes`;
  await requireConfirmation(terminal, `dt: ${what}. Type yes to remove them: `, "yes", problem);
}

interface Removal {
  readonly stop: AbortSignal;
  /** Leaves stored so far, out of `total`. */
  readonly stored: number;
  readonly total: number;
}

/** Removes keys, deepest first. Keeps a directory to which another client has added a key. */
export async function removeKeys(
  store: KvClient,
  keys: readonly string[],
  progress: Progress,
  { stop, stored, total }: Removal,
): Promise<void> {
  const levels = Map.groupBy(keys, (key) => key.split("/").length);
  const work = async (): Promise<void> => {
    for (const level of [...levels.keys()].toSorted((a, b) => b - a)) {
      const left = (levels.get(level) ?? []).values();
      const worker = async (): Promise<void> => {
        for (const key of left) {
          if (stop.aborted) {
            return;
          }
          await retry(() => remove(store, key), stop);
          progress.advance(1);
        }
      };
      await Promise.all(Array.from({ length: DELETES_IN_FLIGHT }, worker));
    }
  };
  await untilStopped(work(), stop);
  if (stop.aborted) {
    throw interrupted(stored, total, false);
  }
}

async function remove(store: KvClient, key: string): Promise<void> {
  try {
    await store.delete(key);
  } catch (error) {
    if (!(error instanceof KvError) || error.code !== "DT_KV_NOT_EMPTY") {
      throw error;
    }
  }
}
