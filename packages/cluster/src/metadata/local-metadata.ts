import { valuesIn, type KvStateMachine } from "@dt/kv";
import type { Configuration, Member, RaftError, RaftGroup } from "@dt/raft";
import { ServerError } from "../errors.ts";
import type { UnderReplicatedGroup } from "../gen/groups.ts";
import type { SeenEntry } from "../groups/next-step.ts";
import { decodeGroupEntry, groupIdOf, GROUPS } from "./group-entry.ts";
import { CONFIG_GROUP_ID } from "./names.ts";
import { countReplicas, wantedReplicasIn } from "./wanted-replicas.ts";

/** The cluster metadata as the reconciler needs it. */
export interface MetadataSource {
  /** Of the last write. Asked often. */
  readonly revision: number;
  /** The groups that it has, by id. */
  entries(): ReadonlyMap<number, SeenEntry>;
  /** Calls `ready` when `entries` has everything that was acknowledged before; true until the end of that call. */
  confirm(ready: () => void, fail: (error: RaftError) => void): void;
  /** Where a node of the cluster is; null for one that is no member. */
  member(nodeId: number): Member | null;
}

/** This node's replica of the cluster metadata. Reading it sends no message. */
export class LocalMetadata implements MetadataSource {
  readonly #group: Pick<RaftGroup, "read" | "configuration">;
  readonly #stateMachine: KvStateMachine;
  #entries: ReadonlyMap<number, SeenEntry> = new Map();
  #seenRevision = -1;
  /** Null after `#entries` has changed. */
  #wanted: ReadonlyMap<number, number> | null = null;
  #seenConfiguration: Configuration | null = null;

  constructor(group: Pick<RaftGroup, "read" | "configuration">, stateMachine: KvStateMachine) {
    this.#group = group;
    this.#stateMachine = stateMachine;
  }

  get revision(): number {
    return this.#stateMachine.directory.revision;
  }

  entries(): ReadonlyMap<number, SeenEntry> {
    if (this.revision !== this.#seenRevision) {
      this.#entries = this.#read();
      this.#wanted = null;
      this.#seenRevision = this.revision;
    }
    return this.#entries;
  }

  confirm(ready: () => void, fail: (error: RaftError) => void): void {
    this.#group.read({ ready, fail }, true);
  }

  member(nodeId: number): Member | null {
    return this.#group.configuration.members.find((each) => each.nodeId === nodeId) ?? null;
  }

  /** Nodes have come, gone or moved since the last call. */
  hasOtherNodes(): boolean {
    const { configuration } = this.#group;
    const isOther = configuration !== this.#seenConfiguration;
    this.#seenConfiguration = configuration;
    return isOther;
  }

  /** Where a group is, for clients that ask a node which does not have it; none for one that is not known. */
  locate(groupId: number): readonly Member[] {
    const { members, voters } = this.#group.configuration;
    if (groupId === CONFIG_GROUP_ID) {
      return members.filter(({ nodeId }) => voters.includes(nodeId));
    }
    const entry = this.entries().get(groupId)?.entry;
    return entry === undefined || entry instanceof ServerError || entry.state === "removed"
      ? []
      : members.filter(({ nodeId }) => entry.members.includes(nodeId));
  }

  /** All groups of the cluster that have fewer replicas than they want. `votersOf` is empty for a group that does not run here. */
  underReplicated(votersOf: (groupId: number) => readonly number[]): UnderReplicatedGroup[] {
    const groups = Array.from(this.entries(), ([groupId, { entry }]) => ({ groupId, entry }));
    const wanted = (this.#wanted ??= wantedReplicasIn(this.#stateMachine.directory, groups));
    const nodes = new Set(this.#group.configuration.members.map(({ nodeId }) => nodeId));
    return groups
      .flatMap(({ groupId, entry }) => {
        if (entry instanceof ServerError || entry.state === "removed") {
          return [];
        }
        const replicas = countReplicas(entry.members, votersOf(groupId), nodes);
        const wantedReplicas = wanted.get(groupId) ?? replicas;
        return replicas < wantedReplicas ? [{ groupId, replicas, wantedReplicas }] : [];
      })
      .toSorted((a, b) => a.groupId - b.groupId);
  }

  /** Decodes only what has changed. */
  #read(): Map<number, SeenEntry> {
    const entries = new Map<number, SeenEntry>();
    for (const value of valuesIn(this.#stateMachine.directory, GROUPS)) {
      const groupId = groupIdOf(value.key);
      if (groupId !== null) {
        const known = this.#entries.get(groupId);
        const { modRevision: revision } = value;
        const isKnown = known !== undefined && known.revision === revision;
        entries.set(
          groupId,
          isKnown ? known : { entry: decodeGroupEntry(groupId, value.copyValue()), revision },
        );
      }
    }
    return entries;
  }
}
