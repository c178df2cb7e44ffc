import { addKvCommands, KvStateMachine } from "@dt/kv";
import { coordinatorParts, type PartitionHost } from "@dt/mq";
import type { GroupOptions, RaftGroup, StateMachine, WitnessStore } from "@dt/raft";
import type { CommandTable } from "@dt/rpc";
import type { RightsGuard } from "../rights/rights-guard.ts";
import { ServerError } from "../server-error.ts";
import { COORDINATOR_KIND, COORDINATOR_OPTIONS } from "../topics/coordinators.ts";
import type { LocalTopics } from "../topics/local-topics.ts";
import { PARTITION_KIND, PARTITION_OPTIONS } from "../topics/partition-kind.ts";
import { groupGuard, guardTopic } from "../topics/topic-rights.ts";
import { FLAT_KIND } from "./flat-kind.ts";
import type { GroupEntry } from "./group-entry.ts";

/** What the groups of one node share. */
export interface GroupNode {
  /** Who has which rights. */
  readonly guard: RightsGuard | null;
  readonly topics: LocalTopics;
  readonly partitions: PartitionHost;
  /** Whether trees may get larger. */
  readonly hasSpace: () => boolean;
  /** Of the groups with two replicas. */
  readonly witnesses: WitnessStore;
}

/** What one group of a kind consists of on one node. */
export interface GroupMake<R = unknown> {
  /** New, and of this group alone. */
  readonly stateMachine: StateMachine<R>;
  /** Adds what clients may call, 256 and above or commands of a package; before the first request can arrive. */
  commands?(table: CommandTable, group: RaftGroup<R>): void;
  /** As `onLeading` of `addGroup` of `@dt/raft`. */
  onLeading?(term: number | null): void;
  /** Options that groups of this kind need. Those of an entry win, and these win over those of the server. */
  readonly options?: GroupOptions;
}

/** Called for each start of a group. One that throws keeps this group from starting on this node, and no other. */
export type GroupKind<R = unknown> = (
  groupId: number,
  entry: GroupEntry,
  node: GroupNode,
) => GroupMake<R>;

const kinds = new Map<string, GroupKind<never>>();

/**
 * Makes a kind of groups known to the servers of this process, by the name that entries of the directory have. Every node
 * that is to run such groups registers it before it starts. Throws DT_SERVER_GROUP_KIND when the name is taken.
 */
export function registerGroupKind<R>(name: string, make: GroupKind<R>): void {
  if (kinds.has(name)) {
    throw new ServerError({ code: "DT_SERVER_GROUP_KIND", kind: name, known: groupKinds() });
  }
  kinds.set(name, make as GroupKind<never>);
}

/** The names that are registered. */
export function groupKinds(): string[] {
  return [...kinds.keys()];
}

/** Throws DT_SERVER_GROUP_KIND for a kind that is not registered, and what the kind throws. */
export function makeGroup(groupId: number, entry: GroupEntry, node: GroupNode): GroupMake<never> {
  const make = kinds.get(entry.kind);
  if (make === undefined) {
    const fault = { code: "DT_SERVER_GROUP_KIND", kind: entry.kind, known: groupKinds() } as const;
    throw new ServerError(fault);
  }
  return make(groupId, entry, node);
}

registerGroupKind("tree", (_, __, { guard, hasSpace }) => {
  const stateMachine = new KvStateMachine();
  return {
    stateMachine,
    commands: (table, group) =>
      addKvCommands(table, group, stateMachine, { guard, hasSpace, joinPuts: true }),
  };
});

registerGroupKind(FLAT_KIND, (_, __, { guard, hasSpace }) => {
  const stateMachine = KvStateMachine.flat();
  return {
    stateMachine,
    commands: (table, group) => addKvCommands(table, group, stateMachine, { guard, hasSpace }),
  };
});

registerGroupKind(COORDINATOR_KIND, (_, __, { guard, topics }) => ({
  ...coordinatorParts(topics, guard === null ? null : groupGuard(guard)),
  options: COORDINATOR_OPTIONS,
}));

registerGroupKind(PARTITION_KIND, (groupId, _, { guard, topics, partitions }) => {
  const parts = partitions.parts(() => topics.optionsOf(groupId));
  return {
    ...parts,
    commands: (table, group) => {
      parts.commands(table, group);
      if (guard !== null) {
        guardTopic(table, guard, topics);
      }
    },
    options: PARTITION_OPTIONS,
  };
});
