import type { KvStateMachine } from "@dt/kv";
import { changedValuesIn, valuesIn } from "@dt/kv/internal";
import type { Configuration, Member, RaftError, RaftGroup } from "@dt/raft";
import type { UnderReplicatedGroup } from "../gen/groups.ts";
import {
  decodeGroupEntry,
  groupIdOf,
  GROUPS,
  isDeletedPartition,
  type ListedGroup,
} from "../metadata/group-entry.ts";
import { decodeTopology, NO_TOPOLOGY, TOPOLOGY, type Topology } from "../metadata/labels.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { ETCD_STORE_KEY, etcdGroupIn, withSystemReplicas } from "../metadata/system-groups.ts";
import { validEntry, wantedGroups } from "../metadata/valid-groups.ts";
import { countReplicas, wantedReplicasIn } from "../metadata/wanted-replicas.ts";
import { Spread } from "../placement/spread.ts";
import type { Listed } from "../status/cluster-status.ts";
import { domainsOf, type FailureDomain } from "../status/fault-tolerance.ts";
import type { SeenEntry } from "./next-step.ts";

/** The cluster metadata as the reconciler needs it. */
export interface MetadataSource {
  /** The revision of the last write. Read frequently. */
  readonly revision: number;
  /** All groups, by id. Later calls may change the map. */
  entries(): ReadonlyMap<number, SeenEntry>;
  /** Returns the ids of the groups whose entries were added, changed or deleted since the last call. */
  takeChanged(): Iterable<number>;
  /**
   * Calls `ready` once `entries` includes every write acknowledged before the call. That holds until `ready` returns.
   */
  confirm(ready: () => void, fail: (error: RaftError) => void): void;
  /** The address of a cluster node, or null for a non-member. */
  member(nodeId: number): Member | null;
}

/** This node's replica of the cluster metadata. Reading it sends no message. */
export class LocalMetadata implements MetadataSource {
  readonly #group: Pick<RaftGroup, "read" | "configuration">;
  readonly #stateMachine: KvStateMachine;
  readonly #entries = new Map<number, SeenEntry>();
  #changed = new Set<number>();
  #seenRevision = -1;
  /** Null after `#entries` has changed. */
  #wanted: ReadonlyMap<number, number> | null = null;
  #topology = NO_TOPOLOGY;
  #topologyRevision = -1;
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
      this.#read();
      this.#wanted = null;
      this.#seenRevision = this.revision;
    }
    return this.#entries;
  }

  takeChanged(): Iterable<number> {
    this.entries();
    const changed = this.#changed;
    this.#changed = new Set();
    return changed;
  }

  confirm(ready: () => void, fail: (error: RaftError) => void): void {
    this.#group.read({ ready, fail }, true);
  }

  member(nodeId: number): Member | null {
    return this.#group.configuration.members.find((each) => each.nodeId === nodeId) ?? null;
  }

  /** Whether nodes have joined, left or changed their address since the last call. */
  hasOtherNodes(): boolean {
    const { configuration } = this.#group;
    const isOther = configuration !== this.#seenConfiguration;
    this.#seenConfiguration = configuration;
    return isOther;
  }

  /** The nodes of a group, for clients that contact a node without a replica. Empty for an unknown group. */
  locate(groupId: number): readonly Member[] {
    const { members, voters } = this.#group.configuration;
    if (groupId === CONFIG_GROUP_ID) {
      return members.filter(({ nodeId }) => voters.includes(nodeId));
    }
    const entry = validEntry(this.entries().get(groupId));
    return entry?.state === "wanted"
      ? members.filter(({ nodeId }) => entry.members.includes(nodeId))
      : [];
  }

  /** Like `locate`, but null for a removed group. A group may be added again, so an outdated replica does not report that. */
  async locateOrRemoved(groupId: number): Promise<readonly Member[] | null> {
    const entry = () => validEntry(this.entries().get(groupId));
    if (isDeletedPartition(entry())) {
      return null;
    }
    const isRemoved =
      entry()?.state === "removed" &&
      (await new Promise<boolean>((resolve) =>
        this.confirm(
          () => resolve(entry()?.state === "removed"),
          () => resolve(false),
        ),
      ));
    return isRemoved ? null : this.locate(groupId);
  }

  groups(): ListedGroup[] {
    return Array.from(this.entries(), ([groupId, { entry, revision }]) => ({
      groupId,
      entry,
      revision,
    }));
  }

  /** Does not look for lost witness records. */
  listed(): Listed {
    const groups = this.groups();
    this.#wanted ??= wantedReplicasIn(this.#stateMachine.directory, groups);
    const store = [...valuesIn(this.#stateMachine.directory, "etcd")].find(
      ({ key }) => key === ETCD_STORE_KEY,
    );
    return {
      groups,
      wantedReplicas: this.#wanted,
      withoutWitness: new Set(),
      topology: this.topology(),
      etcdGroupId: etcdGroupIn(store?.copyValue() ?? null),
    };
  }

  /** All under-replicated groups of the cluster. `votersOf` is empty for a group that does not run on this node. */
  underReplicated(votersOf: (groupId: number) => readonly number[]): UnderReplicatedGroup[] {
    const { groups, wantedReplicas: stored, etcdGroupId = 0 } = this.listed();
    const wanted = withSystemReplicas(
      stored,
      groups,
      etcdGroupId,
      this.#group.configuration.voters.length,
    );
    const nodes = new Set(this.#group.configuration.members.map(({ nodeId }) => nodeId));
    return wantedGroups(groups)
      .flatMap(({ groupId, entry }) => {
        const replicas = countReplicas(entry.members, votersOf(groupId), nodes);
        const wantedReplicas = wanted.get(groupId) ?? replicas;
        return replicas < wantedReplicas ? [{ groupId, replicas, wantedReplicas }] : [];
      })
      .toSorted((a, b) => a.groupId - b.groupId);
  }

  topology(): Topology {
    if (this.revision !== this.#topologyRevision) {
      const values = valuesIn(this.#stateMachine.directory, TOPOLOGY);
      this.#topology = decodeTopology(
        Array.from(values, (each) => ({ key: each.key, value: each.copyValue() })),
      );
      this.#topologyRevision = this.revision;
    }
    return this.#topology;
  }

  /** See `RaftServerConfig.leaderPriority`. A drained node has the lowest priority. */
  leaderPriority(nodeId: number, groupId: number): number {
    const { nodes, leaderZones } = this.topology();
    if (nodes.size === 0) {
      return 0;
    }
    const own = validEntry(this.entries().get(groupId))?.leaderZones;
    return nodes.get(nodeId)?.isDrained === true
      ? -Infinity
      : -new Spread(nodes, own ?? leaderZones).rank(nodeId);
  }

  /** The effect of losing each zone and machine, if all groups have their wanted members and all other nodes are up. */
  failureDomains(): FailureDomain[] {
    const { members, voters } = this.#group.configuration;
    const { nodes } = this.topology();
    const groups = [{ groupId: CONFIG_GROUP_ID, voters, hasWitness: false }];
    for (const { groupId, entry } of wantedGroups(this.groups())) {
      groups.push({ groupId, voters: entry.members, hasWitness: entry.witness !== undefined });
    }
    const labels = new Map(members.map(({ nodeId }) => [nodeId, nodes.get(nodeId) ?? {}]));
    return domainsOf(groups, labels, new Set(labels.keys()));
  }

  /** Decodes only what has changed. */
  #read(): void {
    const { directory } = this.#stateMachine;
    const changed = changedValuesIn(directory, GROUPS, this.#seenRevision);
    const missing = new Set(changed === null ? this.#entries.keys() : []);
    for (const value of changed ?? valuesIn(directory, GROUPS)) {
      const groupId = groupIdOf(value.key);
      if (groupId === null) {
        continue;
      }
      missing.delete(groupId);
      const { modRevision: revision } = value;
      if (this.#entries.get(groupId)?.revision !== revision) {
        this.#entries.set(groupId, {
          entry: decodeGroupEntry(groupId, value.copyValue()),
          revision,
        });
        this.#changed.add(groupId);
      }
    }
    for (const groupId of missing) {
      this.#entries.delete(groupId);
      this.#changed.add(groupId);
    }
  }
}
