import { CONFIG_GROUP_ID } from "@dt/cluster";
import type { KvStateMachine } from "@dt/kv";
import { valueAt } from "@dt/kv/internal";
import type { GroupConfig, GroupStatus, RaftGroup } from "@dt/raft";
import type { Disk } from "../runtime/disk.ts";
import type { World } from "../runtime/world.ts";
import { Durability } from "./durability.ts";
import { RaftSafety } from "./raft-safety.ts";
import { describeState, differenceOf } from "./replica-state.ts";
import type { StoredLog } from "./stored-log.ts";

/** Replicas under load are compared at multiples of this index. */
const COMPARE_EVERY = 32;

const ENABLED = new WeakMap<World, Invariants>();

/** A running replica. */
interface Replica {
  readonly safety: RaftSafety;
  readonly stored: StoredLog;
}

/** The checks inside the servers of a run. `observe.ts` calls them. */
export class Invariants {
  readonly durability: Durability;
  /** Disks with another history than the cluster's, whose replicas are not compared with it. */
  readonly ignored: WeakSet<Disk> = new WeakSet();
  readonly #world: World;
  /** By `group/incarnation`. */
  readonly #groups = new Map<string, RaftSafety>();
  readonly #replicas = new WeakMap<RaftGroup, Replica>();
  /** By group and entry, the first state that was seen after it. */
  readonly #states = new Map<string, { nodeId: number; state: string }>();
  /** By the key of its record. */
  readonly #witnesses = new Map<string, { safety: RaftSafety; id: number }>();
  /** By group. */
  readonly #commitListeners = new Map<number, () => void>();
  #metadataRevision = 0;

  /** Scenarios run without these checks, because they do what the manual forbids. */
  static enable(world: World): void {
    ENABLED.set(world, new Invariants(world));
  }

  static of(world: World): Invariants | undefined {
    return ENABLED.get(world);
  }

  private constructor(world: World) {
    this.#world = world;
    this.durability = new Durability(world);
  }

  /** A restore can reuse the terms of an earlier history. */
  onRestore(): void {
    [this.#groups, this.#states, this.#witnesses].forEach((each) => each.clear());
    this.#metadataRevision = 0;
  }

  onOpened(group: RaftGroup, { log }: GroupConfig<unknown>): void {
    const key = `${group.groupId}/${group.incarnation}`;
    const safety = this.#groups.get(key) ?? new RaftSafety(this.#world, group.groupId);
    const stored = this.durability.storedOf(log);
    if (stored !== undefined) {
      this.#groups.set(key, safety);
      this.#replicas.set(group, { safety, stored });
      safety.onOpened(group.nodeId, stored);
      if (this.compare(group) && group.status().snapshot !== null) {
        this.#world.reach("comparison after a restart from a snapshot");
      }
    }
  }

  /** Checks the replica's current status. Undefined if the replica is not open. */
  observe(group: RaftGroup, status: GroupStatus = group.status()): RaftSafety | undefined {
    const safety = this.#replicas.get(group)?.safety;
    if (safety !== undefined) {
      for (const id of status.configuration.witnesses ?? []) {
        this.#witnesses.set(`witnesses/${group.groupId}/${group.incarnation}/${id}`, {
          safety,
          id,
        });
      }
      if (status.role === "leader" && !safety.hasLeader(status.term) && Math.random() < 0.5) {
        // Clients rarely read in the first moment of a term.
        setImmediate(() => group.read({ ready() {}, fail() {} }));
      }
      safety.onStatus(status);
    }
    return safety;
  }

  onApplied(group: RaftGroup, index: number): void {
    this.observe(group);
    if (group.groupId === CONFIG_GROUP_ID) {
      this.#readWitnesses(group.stateMachine as unknown as KvStateMachine);
    }
    if (index % COMPARE_EVERY === 0) {
      this.compare(group);
    }
    const listener = group.isLeader ? this.#commitListeners.get(group.groupId) : undefined;
    if (listener !== undefined) {
      this.#commitListeners.delete(group.groupId);
      this.#world.after(0, listener);
    }
  }

  /** Calls `listener` when the group's leader has next applied entries, before its responses arrive. */
  onNextCommit(groupId: number, listener: () => void): void {
    this.#commitListeners.set(groupId, listener);
  }

  /** Replicas must have the same state after the same entry. Returns whether another state was there to compare. */
  compare(group: RaftGroup): boolean {
    const { groupId, nodeId, appliedIndex, durableIndex } = group.status();
    const term = this.#replicas.get(group)?.stored.entries.termAt(appliedIndex);
    const isKnown = term !== undefined && appliedIndex > 0 && appliedIndex <= durableIndex;
    const state = isKnown && !group.isApplying ? describeState(group.stateMachine) : null;
    if (state === null) {
      return false;
    }
    const key = `group ${groupId} (${group.incarnation}) after entry ${appliedIndex} of term ${term}`;
    const first = this.#states.get(key);
    if (first === undefined) {
      this.#states.set(key, { nodeId, state });
      return false;
    }
    if (state !== first.state) {
      this.#world.fail(
        "divergence",
        `in ${key}, nodes ${first.nodeId} and ${nodeId} have ${differenceOf(first.state, state)}`,
      );
    }
    return true;
  }

  #readWitnesses({ directory }: KvStateMachine): void {
    if (directory.revision > this.#metadataRevision) {
      this.#metadataRevision = directory.revision;
      for (const [key, { safety, id }] of this.#witnesses) {
        const text = valueAt(directory, key)?.copyValue().toString() ?? "";
        if (text === "") {
          safety.witnessTerms.delete(id);
        } else {
          const { term, hasAll } = JSON.parse(text) as { term: number; hasAll: boolean };
          safety.witnessTerms.set(id, hasAll ? term : 0);
        }
      }
    }
  }
}
