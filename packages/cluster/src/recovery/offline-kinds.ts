import { KvStateMachine } from "@dt/kv";
import type { RaftClient } from "@dt/raft";
import type { LeftOutMessages } from "../backup/omissions.ts";
import { argumentError } from "../errors.ts";
import type { GroupParts } from "../groups/group-kinds.ts";
import type { GroupEntry } from "../metadata/group-entry.ts";
import { FLAT_KIND, TREE_KIND } from "../metadata/names.ts";
import type { GroupPlan, OffsetPlan, Replay } from "./group-plan.ts";

/**
 * Creates the state machine of a replica on a stopped node. A state machine with a `store` must open the store of that node. dt
 * reads the store, commits nothing to it, and then calls and awaits `onStopped`.
 */
export type OfflineKind = (
  groupId: number,
  entry: GroupEntry,
  node: { readonly nodeId: number; readonly dataDir: string },
) => Pick<GroupParts, "stateMachine" | "onStopped">;

/** The state machines with which a backup or a recovery reads groups. `tree` and `flat` are built in. */
export interface OfflineOptions {
  /** Your group kinds, by name. Only a kind whose state machine has a `store` must be here. */
  readonly kinds?: Readonly<Record<string, OfflineKind>> | undefined;
  /** `offlineQueue` of `@dt/mq/broker`. Required if the cluster has topics. */
  readonly queue?: OfflineQueue | undefined;
}

/** The type of `offlineQueue` in `@dt/mq/broker`. Its members can change in any release. */
export interface OfflineQueue {
  /** @internal */
  readonly kinds: Readonly<Record<string, OfflineKind>>;
  /** Returns the group ids of each topic. @internal */
  topics(client: RaftClient, timeoutMs: number): Promise<Map<string, readonly number[]>>;
  /** @internal */
  unknownTopic(topic: string): Error;
  /** Reads the state in a partition's snapshot. @internal */
  countMessages(chunks: AsyncIterable<Buffer>): Promise<Omit<LeftOutMessages, "topic">>;
  /** Empties a partition's snapshot as of the entry at `index`. Offsets continue where they ended. @internal */
  withoutMessages(chunks: AsyncIterable<Buffer>, index: number): AsyncIterable<Buffer>;
  /** @internal */
  planOffsets(
    replay: Replay,
    groups: readonly GroupPlan[],
    partitions: ReadonlyMap<number, number> | null,
  ): Promise<Omit<OffsetPlan, "problems">>;
}

const BUILT_IN: Readonly<Record<string, OfflineKind>> = {
  [TREE_KIND]: () => ({ stateMachine: new KvStateMachine() }),
  [FLAT_KIND]: () => ({ stateMachine: KvStateMachine.flat() }),
};

export function findKind({ kinds, queue }: OfflineOptions, name: string): OfflineKind | undefined {
  return new Map(Object.entries({ ...kinds, ...queue?.kinds, ...BUILT_IN })).get(name);
}

export function requireQueue({ queue }: OfflineOptions): OfflineQueue {
  if (queue === undefined) {
    throw argumentError("topics need the option `queue`: pass offlineQueue of dt/mq/broker");
  }
  return queue;
}
