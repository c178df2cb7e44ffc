import type { Clock } from "@dt/fiber";
import type { SnapshotMeta, SnapshotStore, SnapshotWriter } from "../../log/snapshot-store.ts";
import type { EnvelopeSource } from "./envelope.ts";

/** Bytes requested from the state machine per step. Small enough to keep pauses unnoticeable. */
const STEP_BYTES = 64 << 10;
/**
 * A state machine retains overwritten data until its snapshot has been read. To bound that memory, a snapshot is urgent
 * while it has written less than PACE times the bytes applied since it began, not counting the first FREE_BYTES.
 */
const PACE = 8;
const FREE_BYTES = 1 << 20;
/** An urgent snapshot yields after this many steps. */
const URGENT_STEPS = 32;

/** The group state that a snapshot build needs. */
export interface BuildContext {
  readonly clock: Clock;
  /** A caller, such as a backup, waits for the snapshot. */
  readonly isAwaited?: boolean;
  isWanted(): boolean;
  /** Total bytes of all applied entries. */
  appliedBytes(): number;
  /** The snapshot is published only after this resolves. */
  mayEnd(): Promise<void>;
}

/**
 * Writes a snapshot to the store in steps, yielding between them. Calls `begin` synchronously to capture the
 * current state. Rejects with the store's or state machine's error and leaves no partial snapshot.
 */
export async function buildSnapshot(
  store: SnapshotStore,
  meta: Omit<SnapshotMeta, "byteLength">,
  begin: () => EnvelopeSource,
  group: BuildContext,
): Promise<SnapshotMeta | null> {
  const source = begin();
  const { stream } = source;
  const freeUntil = group.appliedBytes() + FREE_BYTES;
  let writer: SnapshotWriter | null = null;
  try {
    writer = await store.create(meta);
    let steps = 0;
    for (let parts = source.next(STEP_BYTES); parts !== null; parts = source.next(STEP_BYTES)) {
      const isUrgent = writer.position < (group.appliedBytes() - freeUntil) * PACE;
      for (const part of parts) {
        await writer.write(part, isUrgent || group.isAwaited === true);
      }
      steps++;
      if (!isUrgent || steps === URGENT_STEPS) {
        steps = 0;
        await turnEnd(group.clock);
      }
      if (!group.isWanted()) {
        return null;
      }
      if (stream !== null) {
        await stream.fill();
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
    if (stream !== null) {
      await stream.drain();
    }
  }
}

function turnEnd(clock: Clock): Promise<void> {
  return new Promise((resolve) => clock.defer(resolve));
}
