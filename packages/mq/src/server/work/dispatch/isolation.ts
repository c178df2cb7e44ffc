// Nodes do not coordinate. To separate suspects from different nodes, each node waits up to 1.75 seconds before it gives a
// connection the first job with two expired leases. The wait depends on the node id, and the order is reversed with each
// attempt. A job that crashes its worker immediately is therefore separated from the other suspects by its fourth attempt.
import type { OpenJob } from "../../../partition/work-change.ts";

/** How long a job is isolated after its first expired lease, its second, and so on. An ordinary crash costs little throughput. */
const ISOLATION_MS = [1000, 4000, 16_000, 32_000];
/** Nodes start repeatedly expired jobs in different slots of this length. */
const SLOT_MS = 125;
const SLOTS = 8;

interface Suspect {
  /** Whether the worker still holds the job. */
  readonly isHeld: (nowMs: number) => boolean;
  readonly startMs: number;
  readonly isolationMs: number;
}

/**
 * A job whose lease has expired is a suspect: it may have killed its worker. Suspects are delivered to a connection one at a
 * time, until each has survived for a while. Otherwise the guilty job would use up the attempts of all others.
 */
class Isolation {
  #suspects: Suspect[] = [];
  #firstSlotMs: number | null = null;

  /** Whether the connection may receive this expired job now. */
  admits(job: OpenJob, nodeId: number, nowMs: number): boolean {
    this.#suspects = this.#suspects.filter(({ isHeld }) => isHeld(nowMs));
    // The others must have survived for their own time and for this job's.
    const isAlone = this.#suspects.every(
      ({ startMs, isolationMs }) => nowMs >= startMs + Math.max(isolationMs, isolationMsOf(job)),
    );
    if (!isRepeated(job)) {
      return isAlone;
    }
    // A restarted worker gets a suspect from each node. The order of the nodes is reversed with each attempt, so the
    // guilty job soon comes first and fails without the others. The reversed slots are twice as long, because the
    // leases of the previous attempt end in the previous order.
    this.#firstSlotMs = Math.min(this.#firstSlotMs ?? nowMs, nowMs);
    const slot = job.tries % 2 === 0 ? nodeId % SLOTS : 2 * (SLOTS - 1 - (nodeId % SLOTS));
    return isAlone && nowMs >= this.#firstSlotMs + slot * SLOT_MS;
  }

  /** Call when the expired job is leased again. `find` returns its stored state. */
  add(job: OpenJob, find: () => OpenJob | undefined, nowMs: number, leaseMs: number): void {
    const isHeld = (atMs: number): boolean => {
      const stored = find();
      // The new lease may not be stored yet.
      return stored?.tries === job.tries
        ? atMs < nowMs + leaseMs
        : stored?.tries === job.tries + 1 && stored.isLeased === true && atMs < stored.dueMs;
    };
    this.#suspects.push({ isHeld, startMs: nowMs, isolationMs: isolationMsOf(job) });
  }
}

function isolationMsOf({ expiries = 0 }: OpenJob): number {
  return ISOLATION_MS[Math.min(expiries, ISOLATION_MS.length - 1)] as number;
}

function isRepeated({ expiries = 0 }: OpenJob): boolean {
  return expiries > 0;
}

const byConnection = new WeakMap<object, Isolation>();

/** All queues and partitions of a node share it, because a job that kills a process affects all of its workers. */
export function isolationOf(connection: object): Isolation {
  const isolation = byConnection.get(connection) ?? new Isolation();
  byConnection.set(connection, isolation);
  return isolation;
}
