import { Assignment, namesIn, type PartitionName } from "./assign.ts";
import type { ClassicGeneration } from "./classic-group.ts";
import { isReplaced } from "./member-id.ts";
import { matcherOf } from "./topic-names.ts";

export const FORGET_AFTER_MS: number = 7 * 24 * 3_600_000;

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
  /** The group expires after it has been unused for this long. See `OffsetRetention` for the default. */
  readonly forgetAfterMs?: number;
  /** The member notices a partition's new history, and commits history terms. Earlier versions do neither. @internal */
  readonly tracksHistory?: boolean;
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
  /** The history of the partition that the offset belongs to. Default: the first. @internal */
  readonly historyTerm?: number;
  /** Replaces an offset that the coordinator may have lost. The group continues at the first retained message. @internal */
  readonly isLost?: boolean;
}

/** The partitions that one member owns. */
interface Ownership {
  readonly partitions: Set<PartitionName>;
  /** The group's version when the member's shares last changed, or a later one. */
  changedAt: number;
  /** Computed on demand. Null after a change. */
  shares: Pick<Shares, "held" | "revoked"> | null;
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
  /** Incremented when a partition gets its first offset, loses it, or gets one for another raft group or history. Not replicated. */
  positionsVersion = 0;
  /** The log timestamp of the group's last use. */
  usedMs: number;
  /** The group expires after it has been unused for this long. Set by the member that joined last. */
  forgetAfterMs: number;
  /** The state of a group that uses client-side assignment. */
  classic: ClassicGeneration | null;
  /** `#owners` by member. */
  readonly #ownerships = new Map<string, Ownership>();
  /** Updates `#target` in place. Null until the first change of members or topics. */
  #assignment: Assignment | null = null;
  /** Computed on demand. Null after a change of subscriptions. */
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
    this.members.forEach((_, id) => this.#markChanged(id));
    this.#owners.forEach((id, name) => this.#markChanged(id).partitions.add(name));
  }

  get hasMembers(): boolean {
    return this.members.size > 0 || (this.classic?.members.length ?? 0) > 0;
  }

  get topics(): ReadonlyMap<string, number> {
    return this.#topics;
  }

  /** The topic names and patterns that the members subscribe to. */
  get wantedNames(): ReadonlySet<string> {
    this.#wantedNames ??= namesIn(Array.from(this.members.values(), ({ topics }) => topics));
    return this.#wantedNames;
  }

  /** Returns the error code for an id that is not a member. */
  whyOut(id: string): "DT_MQ_MEMBER_FENCED" | "DT_MQ_MEMBER_UNKNOWN" {
    const members = [...this.members.values(), ...(this.classic?.members ?? [])];
    return isReplaced(id, members) ? "DT_MQ_MEMBER_FENCED" : "DT_MQ_MEMBER_UNKNOWN";
  }

  ownerOf(name: PartitionName): string | null {
    return this.#owners.get(name) ?? null;
  }

  sharesOf(memberId: string): Pick<Shares, "held" | "revoked"> {
    const ownership = this.#ownerships.get(memberId);
    if (ownership === undefined) {
      return { held: [], revoked: [] };
    }
    if (ownership.shares === null) {
      const shares = { held: [] as PartitionName[], revoked: [] as PartitionName[] };
      for (const name of ownership.partitions) {
        (this.#target.get(name) === memberId ? shares.held : shares.revoked).push(name);
      }
      ownership.shares = shares;
    }
    return ownership.shares;
  }

  /** Whether the shares that a member received at `version` are still current. False for a non-member. */
  isCurrent(memberId: string, version: number): boolean {
    const changedAt = this.#ownerships.get(memberId)?.changedAt ?? Infinity;
    return version >= changedAt && version <= this.version;
  }

  /** A returning static member replaces its previous incarnation and takes over its partitions immediately. */
  join(member: GroupMember, topics: ReadonlyMap<string, number>): void {
    const { memberId, instanceId } = member;
    const before =
      instanceId === ""
        ? undefined
        : [...this.members.values()].find((each) => each.instanceId === instanceId);
    const isOther = before !== undefined && before.memberId !== memberId;
    const isNew = !isOther && !this.members.has(memberId);
    this.version++;
    const { partitions } = this.#markChanged(memberId);
    if (isOther) {
      for (const name of this.#removeMember(before.memberId)) {
        this.#owners.set(name, memberId);
        partitions.add(name);
      }
      this.#target.forEach(
        (id, name) => id === before.memberId && this.#target.set(name, memberId),
      );
    }
    const replacedId = isOther ? before.memberId : before?.replacedId;
    this.members.set(memberId, replacedId === undefined ? member : { ...member, replacedId });
    this.forgetAfterMs = member.forgetAfterMs ?? FORGET_AFTER_MS;
    const moved =
      isNew && this.#hasTopics(topics) ? this.#assignment?.add(memberId, member.topics) : null;
    this.#move(moved ?? this.#reassign(topics));
  }

  leave(memberId: string): void {
    this.version++;
    const freed = this.#removeMember(memberId);
    this.#move(this.#assignment?.remove(memberId) ?? this.#reassign(this.#topics));
    freed.forEach((name) => this.#grant(name));
  }

  commit(name: PartitionName, position: GroupPosition): void {
    const before = this.positions.get(name);
    if (
      before === undefined ||
      before.groupId !== position.groupId ||
      before.historyTerm !== position.historyTerm
    ) {
      this.positionsVersion++;
    }
    this.positions.set(name, position);
  }

  deleteOffsets(names: readonly PartitionName[]): void {
    names.forEach((name) => this.positions.delete(name));
    this.positionsVersion++;
  }

  /** Records that a member has stopped reading these partitions. */
  release(memberId: string, names: readonly PartitionName[]): void {
    for (const name of names) {
      if (this.#owners.get(name) === memberId && this.#target.get(name) !== memberId) {
        this.#owners.delete(name);
        this.#grant(name);
        this.#markChanged(memberId).partitions.delete(name);
      }
    }
  }

  /** Recomputes the target assignment after the topics have changed. */
  share(topics: ReadonlyMap<string, number>): void {
    this.version++;
    this.#move(this.#reassign(topics));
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

  /** Returns the partitions that the member owned. */
  #removeMember(memberId: string): PartitionName[] {
    const freed = [...(this.#ownerships.get(memberId)?.partitions ?? [])];
    freed.forEach((name) => this.#owners.delete(name));
    this.#ownerships.delete(memberId);
    this.members.delete(memberId);
    return freed;
  }

  /** The order counts too, because the assignment depends on it. */
  #hasTopics(topics: ReadonlyMap<string, number>): boolean {
    const known = [...this.#topics];
    return (
      topics.size === known.length &&
      [...topics].every(([name, count], at) => known[at]?.[0] === name && known[at][1] === count)
    );
  }

  /** Computes the whole target assignment. Returns the partitions whose target has changed. */
  #reassign(topics: ReadonlyMap<string, number>): PartitionName[] {
    const wanted = new Map([...this.members].map(([id, member]) => [id, member.topics]));
    const before = this.#target;
    this.#wantedNames = null;
    const isWanted = matcherOf([...this.wantedNames]);
    this.#topics = new Map([...topics].filter(([topic]) => isWanted(topic)));
    this.#assignment = new Assignment(this.#topics, wanted, before);
    const { target } = this.#assignment;
    this.#target = target;
    return [
      ...[...target.keys()].filter((name) => target.get(name) !== before.get(name)),
      ...[...before.keys()].filter((name) => !target.has(name)),
    ];
  }

  /** Applies new targets. A partition that has an owner is revoked, or its revocation is canceled. */
  #move(names: readonly PartitionName[]): void {
    for (const name of names) {
      const owner = this.#owners.get(name);
      if (owner === undefined) {
        this.#grant(name);
      } else {
        this.#markChanged(owner);
      }
    }
  }

  /** Gives a partition to its target member, unless it has an owner. */
  #grant(name: PartitionName): void {
    const id = this.#target.get(name);
    if (id !== undefined && !this.#owners.has(name)) {
      this.#owners.set(name, id);
      this.version++;
      this.#markChanged(id).partitions.add(name);
    }
  }

  #markChanged(memberId: string): Ownership {
    const partitions = this.#ownerships.get(memberId)?.partitions ?? new Set();
    const ownership = { partitions, changedAt: this.version, shares: null };
    this.#ownerships.set(memberId, ownership);
    return ownership;
  }
}
