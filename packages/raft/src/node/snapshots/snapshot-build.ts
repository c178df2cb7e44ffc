import type { Clock } from "@dt/fiber";
import type { SnapshotMeta, SnapshotStore, SnapshotWriter } from "../../log/snapshot-store.ts";
import type { EnvelopeSource } from "./envelope.ts";

/** Bytes asked of the state machine at once: little enough that nobody notices the pause. */
const STEP_BYTES = 64 << 10;
/**
 * A state machine keeps what is overwritten until its snapshot has been read. So that this stays a small part of the state, a
 * snapshot is urgent while it has less than PACE times the bytes that were applied since it began, beyond the first few.
 */
const PACE = 8;
const FREE_BYTES = 1 << 20;
/** An urgent one lets everything else run after so many steps. */
const URGENT_STEPS = 32;

/** What a snapshot that is being written needs of its group. */
export interface BuildContext {
  readonly clock: Clock;
  isWanted(): boolean;
  /** Bytes of all entries that were applied so far. */
  appliedBytes(): number;
  /** The store shows the snapshot when this has resolved. */
  mayEnd(): Promise<void>;
}

/**
 * Writes one snapshot into the store, a piece at a time; between two pieces everything else runs.
 * Rejects with the store's error or the state machine's, and then nothing is left behind. `begin` is
 * called before it returns: the state is that of the moment.
 */
export async function buildSnapshot(
  store: SnapshotStore,
  meta: Omit<SnapshotMeta, "byteLength">,
  begin: () => EnvelopeSource,
  group: BuildContext,
): Promise<SnapshotMeta | null> {
  const source = begin();
  const freeUntil = group.appliedBytes() + FREE_BYTES;
  let writer: SnapshotWriter | null = null;
  try {
    writer = await store.create(meta);
    let steps = 0;
    for (let parts = source.next(STEP_BYTES); parts !== null; parts = source.next(STEP_BYTES)) {
      const isUrgent = writer.position < (group.appliedBytes() - freeUntil) * PACE;
      for (const part of parts) {
        await writer.write(part, isUrgent);
      }
      steps++;
      if (!isUrgent || steps === URGENT_STEPS) {
        steps = 0;
        await turnEnd(group.clock);
      }
      if (!group.isWanted()) {
        return null;
      }
    }
    await group.mayEnd();
    if (!group.isWanted()) {
      return null;
    }
    const finished = await writer.finish();
    writer = null;
    return finished;
  } finally {
    source.close();
    await writer?.abort();
  }
}

function turnEnd(clock: Clock): Promise<void> {
  return new Promise((resolve) => clock.defer(resolve));
}
