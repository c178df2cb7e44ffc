import type { Message } from "../../src/core/message.ts";
import { MemorySnapshotStore } from "../../src/log/memory-snapshot-store.ts";
import type { ClientHistory } from "../check/client-history.ts";
import { Ledger } from "../check/ledger.ts";
import { DriftingClock } from "../sim/runtime/drifting-clock.ts";
import type { EventQueue } from "../sim/runtime/event-queue.ts";
import type { SimRandom } from "../sim/runtime/sim-random.ts";
import { HookRules } from "./hook-rules.ts";
import type { MemberStorage, StorageParts } from "./member-storage.ts";
import { RegisterStore } from "./register-store.ts";
import type { HostParts } from "./sim-host.ts";
import { SimMember } from "./sim-member.ts";
import {
  type GroupOptions,
  type ResolvedGroupOptions,
  resolveGroupOptions,
} from "../../src/node/group-options.ts";

export interface MemberDraw {
  readonly queue: EventQueue;
  readonly random: SimRandom;
  /** The generator for snapshot options; null = no snapshots. */
  readonly snapshotRandom: SimRandom | null;
  readonly history: ClientHistory;
  readonly electionMs: number;
  /** The logs retain entries regardless of snapshots. */
  readonly isRetained: boolean;
  /** The group starts with three members, and three more nodes wait to be added. */
  readonly areAdded: boolean;
  /** The registers are in slow stores. */
  readonly areStored: boolean;
  readonly makeStorage: (parts: StorageParts) => MemberStorage;
  readonly send: (message: Message) => void;
  readonly inspect: (from: number) => HostParts["inspect"];
}

/** Creates the nodes of one run without starting them. */
export function drawMembers(draw: MemberDraw): SimMember[] {
  const { queue, random, snapshotRandom, history, electionMs, areAdded, makeStorage, send } = draw;
  const { isRetained } = draw;
  const drawn = random.chance(0.7) ? [1, 2, 3] : [1, 2, 3, 4, 5];
  const nodes = areAdded ? [1, 2, 3, 4, 5, 6] : drawn;
  const ids = areAdded ? [1, 2, 3] : drawn;
  const ledger = new Ledger();
  const hookRules = new HookRules(history);
  const options = drawGroupOptions(random, snapshotRandom, electionMs);
  const syncMaxMs = electionMs / random.pick([200, 20]);
  const retainedEntries = isRetained ? (snapshotRandom?.pick([1, 20, 100, 1e6]) ?? 0) : 0;
  const records = new Map<number, unknown>();
  return nodes.map((id) => {
    const rate = random.between(0.953, 1.047);
    return new SimMember({
      id,
      ids,
      queue,
      clock: new DriftingClock(queue, random.between(0, 1e6), rate),
      storage: makeStorage({ nodeId: id, queue, random: random.fork(), syncMaxMs }),
      history,
      ledger,
      hookRules,
      options,
      retainedEntries,
      store: draw.areStored ? new RegisterStore(random.fork(), electionMs, records) : undefined,
      seed: random.bits(),
      send,
      inspect: draw.inspect(id),
      snapshots: snapshotRandom === null ? undefined : new MemorySnapshotStore(),
    });
  });
}

/** Picks the options for all members. Snapshot options use a separate generator, or the defaults without one. */
function drawGroupOptions(
  random: SimRandom,
  snapshotRandom: SimRandom | null,
  electionMs: number,
): ResolvedGroupOptions {
  const heartbeatMs = Math.floor(electionMs / random.pick([4, 10]));
  const maxAppendBytes = random.pick([100, 2000, 1 << 20]);
  return resolveGroupOptions({
    electionTimeoutMinMs: electionMs,
    electionTimeoutMaxMs: electionMs * 2,
    heartbeatMs,
    tickMs: Math.floor(heartbeatMs / 4),
    maxAppendBytes,
    windowAppends: random.pick([2, 4, 256]),
    windowBytes: Math.max(maxAppendBytes, 4000),
    tailBytes: random.pick([1, 1000, 1 << 20]),
    maxPendingProposals: random.pick([10, 1000]),
    maxPendingReads: random.pick([5, 1000]),
    preVote: random.chance(0.85),
    leaseReads: random.chance(0.5),
    ...(snapshotRandom === null ? {} : drawSnapshotOptions(snapshotRandom, electionMs)),
  });
}

function drawSnapshotOptions(random: SimRandom, electionMs: number): GroupOptions {
  return {
    snapshotEveryEntries: random.pick([3, 10, 40]),
    snapshotTailEntries: random.pick([0, 0, 5, 50]),
    snapshotKeep: random.pick([1, 2, 3]),
    snapshotChunkBytes: random.pick([10, 40, 1000]),
    snapshotWindowChunks: random.pick([1, 3]),
    snapshotTimeoutMs: random.pick([electionMs / 4, electionMs]),
  };
}
