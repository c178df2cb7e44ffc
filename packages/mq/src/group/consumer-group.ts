import { assign, subscriptionsOf, type PartitionName } from "./assign.ts";
import type { ClassicGeneration } from "./classic-group.ts";

const FORGET_AFTER_MS = 7 * 24 * 3_600_000;

/** A member's assignment. */
export interface Shares {
  readonly version: number;
  readonly held: readonly PartitionName[];
  /** Partitions to release with the next heartbeat. */
  readonly revoked: readonly PartitionName[];
}

export interface GroupMember {
  /** A random id chosen by the client. */
  readonly memberId: string;
  /** An id that survives restarts. Empty for a dynamic member. */
  readonly instanceId: string;
  /** The fenced member that previously held the instance id. Set by the group. */
  readonly replacedId?: string | undefined;
  readonly clientId: string;
  /** Topic names and patterns, as accepted by `isNamed`. */
  readonly topics: readonly string[];
  /** The member is evicted after this long without a heartbeat. */
  readonly sessionTimeoutMs: number;
  /** The group expires after it has been unused for this long. Default 7 days. */
  readonly forgetAfterMs?: number;
}

/** A group's committed offset in one partition. */
export interface GroupPosition {
  /** The next message to read. */
  readonly offset: number;
  readonly metadata: string;
  /** The leader epoch that a Kafka client committed. It is returned unchanged. */
  readonly leaderEpoch?: number;
  /** The special offset that a Kafka client committed: -1 for the end, -2 for the beginning. */
  readonly sentAs?: number;
  /** The partition's raft group. A recreated topic has different raft groups, which invalidates the position. */
  readonly groupId?: number;
}

/** The partitions that a member holds and those it must release. */
interface MemberShares {
  readonly held: PartitionName[];
  readonly revoked: PartitionName[];
}

/** A consumer group as stored in snapshots. */
export interface StoredGroup {
  readonly version: number;
  readonly usedMs: number;
  readonly forgetAfterMs?: number;
  readonly members: readonly GroupMember[];
  readonly topics: readonly (readonly [string, number])[];
  readonly target: readonly (readonly [PartitionName, string])[];
  readonly owners: readonly (readonly [PartitionName, string])[];
  readonly positions: readonly (readonly [PartitionName, GroupPosition])[];
  readonly classic?: ClassicGeneration | null;
}

/**
 * The members, partition ownership and committed offsets of one consumer group. Rebalancing is cooperative: the owner
 * releases a partition before the next member receives it, and all other partitions continue to be consumed.
 */
export class ConsumerGroup {
  readonly members: Map<string, GroupMember>;
  /** The partition count of each subscribed topic. */
  #topics: Map<string, number>;
  /** The target assignment. */
  #target: Map<PartitionName, string>;
  /** The current owners. */
  readonly #owners: Map<PartitionName, string>;
  readonly positions: Map<PartitionName, GroupPosition>;
  /** Incremented whenever the owners or the target assignment change. */
  version: number;
  /** The log timestamp of the group's last use. */
  usedMs: number;
  /** The group expires after it has been unused for this long. Set by the member that joined last. */
  forgetAfterMs: number;
  /** The state of a group that uses client-side assignment. */
  classic: ClassicGeneration | null;
  /** Computed on demand. Null after a change. */
  #shares: Map<string, MemberShares> | null = null;
  #wantedNames: ReadonlySet<string> | null = null;

  constructor(stored: StoredGroup | null = null) {
    this.members = new Map(stored?.members.map((member) => [member.memberId, member]));
    this.#topics = new Map(stored?.topics);
    this.#target = new Map(stored?.target);
    this.#owners = new Map(stored?.owners);
    this.positions = new Map(stored?.positions);
    this.version = stored?.version ?? 0;
    this.usedMs = stored?.usedMs ?? 0;
    this.forgetAfterMs = stored?.forgetAfterMs ?? FORGET_AFTER_MS;
    this.classic = stored?.classic ?? null;
  }

  get hasMembers(): boolean {
    return this.members.size > 0 || (this.classic?.members.length ?? 0) > 0;
  }

  get topics(): ReadonlyMap<string, number> {
    return this.#topics;
  }

  /** The topic names and patterns that the members subscribe to. */
  get wantedNames(): ReadonlySet<string> {
    if (this.#wantedNames === null) {
      const lists = Array.from(this.members.values(), ({ topics }) => topics);
      const distinct = new Map(subscriptionsOf(lists).map((each, at) => [each, lists[at] ?? []]));
      this.#wantedNames = new Set([...distinct.values()].flat());
    }
    return this.#wantedNames;
  }

  /** Returns the error code for an id that is not a member. */
  whyOut(id: string): "DT_MQ_MEMBER_FENCED" | "DT_MQ_MEMBER_UNKNOWN" {
    const members = [...this.members.values(), ...(this.classic?.members ?? [])];
    const isReplaced = members.some(({ replacedId }) => replacedId === id);
    return isReplaced ? "DT_MQ_MEMBER_FENCED" : "DT_MQ_MEMBER_UNKNOWN";
  }

  ownerOf(name: PartitionName): string | null {
    return this.#owners.get(name) ?? null;
  }

  sharesOf(memberId: string): Pick<Shares, "held" | "revoked"> {
    if (this.#shares === null) {
      this.#shares = new Map();
      for (const [name, id] of this.#owners) {
        const shares = this.#shares.get(id) ?? { held: [], revoked: [] };
        this.#shares.set(id, shares);
        (this.#target.get(name) === id ? shares.held : shares.revoked).push(name);
      }
    }
    return this.#shares.get(memberId) ?? { held: [], revoked: [] };
  }

  /** A returning static member replaces its previous incarnation and takes over its partitions immediately. */
  join(member: GroupMember, topics: ReadonlyMap<string, number>): void {
    const { memberId, instanceId } = member;
    const before =
      instanceId === ""
        ? undefined
        : [...this.members.values()].find((each) => each.instanceId === instanceId);
    const isOther = before !== undefined && before.memberId !== memberId;
    if (isOther) {
      this.members.delete(before.memberId);
      for (const part of [this.#owners, this.#target]) {
        part.forEach((id, name) => id === before.memberId && part.set(name, memberId));
      }
    }
    const replacedId = isOther ? before.memberId : before?.replacedId;
    this.members.set(memberId, replacedId === undefined ? member : { ...member, replacedId });
    this.forgetAfterMs = member.forgetAfterMs ?? FORGET_AFTER_MS;
    this.share(topics);
  }

  leave(memberId: string): void {
    this.members.delete(memberId);
    this.#owners.forEach((id, name) => id === memberId && this.#owners.delete(name));
    this.share(this.#topics);
  }

  /** Records that a member has stopped reading these partitions. */
  release(memberId: string, names: readonly PartitionName[]): void {
    for (const name of names) {
      if (this.#owners.get(name) === memberId && this.#target.get(name) !== memberId) {
        this.#owners.delete(name);
      }
    }
    this.#grant();
  }

  /** Recomputes the target assignment after members or topics have changed. */
  share(topics: ReadonlyMap<string, number>): void {
    const wanted = new Map([...this.members].map(([id, member]) => [id, member.topics]));
    const subscriptions = [...new Set(subscriptionsOf(wanted.values()))];
    const isWanted = (topic: string): boolean => subscriptions.some((wants) => wants(topic));
    this.#wantedNames = null;
    this.#topics = new Map([...topics].filter(([topic]) => isWanted(topic)));
    this.#target = assign(this.#topics, wanted, this.#target);
    this.version++;
    this.#grant();
  }

  toStored(): StoredGroup {
    return {
      version: this.version,
      usedMs: this.usedMs,
      forgetAfterMs: this.forgetAfterMs,
      members: [...this.members.values()],
      topics: [...this.#topics],
      target: [...this.#target],
      owners: [...this.#owners],
      positions: [...this.positions],
      classic: this.classic,
    };
  }

  /** Gives each unowned partition to its target member. */
  #grant(): void {
    this.#shares = null;
    for (const [name, id] of this.#target) {
      if (!this.#owners.has(name)) {
        this.#owners.set(name, id);
        this.version++;
      }
    }
  }
}
