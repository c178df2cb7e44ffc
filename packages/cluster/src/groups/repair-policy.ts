import { basename } from "node:path";
import { errorCodeOf } from "@dt/codec/internal";
import type { Logger } from "@dt/raft";
import { LogError, type FileLogOptions } from "@dt/raft-log-file";

const MAX_REPAIRS = 10;
const PERIOD_MS = 3_600_000;

/** Whether a replica has stopped for a repair, and must be opened again. */
export function isRepair(error: unknown): boolean {
  return errorCodeOf(error) === "DT_RAFT_INCOMPLETE";
}

/** An emptied log votes safely only with its term, its vote and its former end. A log without syncs keeps no end. */
export function canRebuild(error: unknown, { durability }: FileLogOptions): boolean {
  const file = error instanceof LogError && "file" in error.fault ? error.fault.file : "";
  return durability !== "os" && basename(file) !== "status";
}

/** Limits the repairs of each replica, so that a dying disk does not keep the other nodes busy. */
export class RepairLimit {
  readonly #timesMs = new Map<number, readonly number[]>();

  allows(groupId: number): boolean {
    return (
      (this.#timesMs.get(groupId)?.at(-MAX_REPAIRS) ?? -Infinity) < performance.now() - PERIOD_MS
    );
  }

  onFailed(groupId: number, error: unknown, logger: Logger): void {
    // Only a repair after an I/O error or a failed open has a cause.
    if (isRepair(error) && (error as Error).cause !== undefined) {
      const timesMs = [...(this.#timesMs.get(groupId) ?? []), performance.now()];
      this.#timesMs.set(groupId, timesMs.slice(-MAX_REPAIRS));
      if (!this.allows(groupId)) {
        logger.error({ groupId }, "pausing the repairs of a replica; replace the disk");
      }
    }
  }
}
