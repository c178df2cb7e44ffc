import { existsSync, mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KvStateMachine } from "@dt/kv";
import {
  type AsyncStateMachine,
  type RaftClient,
  type StateMachine,
  MemoryWitnessStore,
} from "@dt/raft";
import type { DataDirectory } from "@dt/raft-log-file";
import { argumentError } from "../errors.ts";
import { checkParts, type GroupParts, type ReplicaContext } from "../groups/group-kinds.ts";
import { replicaDirectory, withDirectory } from "../groups/replica-directory.ts";
import type { GroupEntry } from "../metadata/group-entry.ts";
import { FLAT_KIND, TREE_KIND } from "../metadata/names.ts";
import type { GroupPlan, OffsetPlan, Replay } from "./group-plan.ts";

/**
 * Creates the state machine of a replica on a stopped node. dt reads its `store`, commits nothing to it, and then calls and awaits
 * its hooks with `closing`. A `GroupKind` that keeps its store in `directory` can be passed as it is. If the replica has no such
 * directory yet, the kind gets an empty temporary one.
 */
export type OfflineKind = (
  groupId: number,
  entry: GroupEntry,
  node: ReplicaContext & { readonly nodeId: number; readonly dataDir: string },
) => Pick<GroupParts, "stateMachine" | "onReplicaClosed">;

/** The state machines with which a backup or a recovery reads groups. `tree` and `flat` are built in. */
export interface OfflineOptions {
  /** Your group kinds, by name. A backup needs those whose state machine has a `store`. A recovery uses them to check the stores. */
  readonly kinds?: Readonly<Record<string, OfflineKind>> | undefined;
  /** `offlineQueue` of `dt/mq/broker`. Required if the cluster has topics. */
  readonly queue?: OfflineQueue | undefined;
  /** Recognizes the store in the directory of a replica whose kind is unknown. @internal */
  readonly offlineStore?: ((directory: string) => OfflineStore | undefined) | undefined;
}

/** A store without the code of its kind. It applies nothing. `verifyStore` reads all of it, and throws if it is unusable. */
export type OfflineStore = AsyncStateMachine & { verifyStore(): void };

/** The type of `offlineQueue` in `dt/mq/broker`. Its members can change in any release. */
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

/** Creates the state machine of a replica in `data` for the duration of `work`. It is undefined for an unknown kind, and for a store that cannot be opened. */
export async function useKind<T>(
  { kinds, queue, offlineStore }: OfflineOptions,
  { path: dataDir, identity: { nodeId } }: DataDirectory,
  groupId: number,
  entry: GroupEntry,
  work: (stateMachine: StateMachine | undefined, openError?: unknown) => Promise<T>,
): Promise<T> {
  const kind = new Map(Object.entries({ ...kinds, ...queue?.kinds, ...BUILT_IN })).get(entry.kind);
  const path = replicaDirectory(dataDir, groupId, entry.incarnation);
  let temporary: string | undefined;
  const witnesses = new MemoryWitnessStore();
  const node = withDirectory(
    { nodeId, dataDir, guard: null, hasSpace: () => true, witnesses },
    () => (existsSync(path) ? path : (temporary ??= mkdtempSync(join(tmpdir(), "dt-replica-")))),
  );
  try {
    const parts = kind && checkParts(entry.kind, kind(groupId, entry, node));
    try {
      let stateMachine: StateMachine | undefined = parts?.stateMachine;
      try {
        stateMachine ??= offlineStore?.(path);
      } catch (error) {
        // The log may have every entry. If not, the store is the cause.
        return await work(undefined, error).catch(() => Promise.reject(error));
      }
      return await work(stateMachine);
    } finally {
      await parts?.onReplicaClosed?.("closing");
    }
  } finally {
    if (temporary !== undefined) {
      await rm(temporary, { recursive: true, force: true });
    }
  }
}

export function requireQueue({ queue }: OfflineOptions): OfflineQueue {
  if (queue === undefined) {
    throw argumentError("topics need the option `queue`: pass offlineQueue of dt/mq/broker");
  }
  return queue;
}

/** The messages of a topic or partition that are missing from a backup. */
export interface LeftOutMessages {
  readonly topic: string;
  readonly messages: number;
  /** Jobs are messages, so waiting, delayed and running jobs are lost with them. */
  readonly pendingJobs: readonly { readonly queue: string; readonly jobs: number }[];
}
