import { assign, type PartitionName } from "./assign.ts";
import type { ClassicGeneration } from "./classic-group.ts";
import { isNamed } from "./topic-names.ts";

const FORGET_AFTER_MS = 7 * 24 * 3_600_000;

export interface GroupMember {
  /** Chosen by the client, random. */
  readonly memberId: string;
  /** What it is called across restarts; empty for a member that has no name. */
  readonly instanceId: string;
  /** Who had that name before, and is out since; set by the group. */
  readonly replacedId?: string | undefined;
  readonly clientId: string;
  /** Names, and patterns as `isNamed` takes them. */
  readonly topics: readonly string[];
  /** Without a word from it for so long it is gone. */
  readonly sessionTimeoutMs: number;
  /** The group is forgotten when nobody has used it for so long. Default 7 days. */
  readonly forgetAfterMs?: number;
}

/** Up to where a group has read a partition. */
export interface GroupPosition {
  /** The next message to read. */
  readonly offset: number;
  readonly metadata: string;
  /** As a client of Kafka has committed it, which gets it back. */
  readonly leaderEpoch?: number;
  /** The number that stood for the offset when a client of Kafka committed it: -1 for the end, -2 for the beginning. */
  readonly sentAs?: number;
  /** The raft group that the partition was. That of a topic that was made anew is another one, and the position is worth nothing there. */
  readonly groupId?: number;
}

/** As it stands in snapshots. */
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
 * The members of one consumer group, who of them has which partition, and up to where the group has read. A partition changes
 * hands in two steps: its owner gives it back, and only then somebody else gets it. All others read on meanwhile.
 */
export class ConsumerGroup {
  readonly members: Map<string, GroupMember>;
  /** How many partitions the topics have that somebody wants. */
  #topics: Map<string, number>;
  /** Who is to have each partition. */
  #target: Map<PartitionName, string>;
  /** Who has it. */
  readonly #owners: Map<PartitionName, string>;
  readonly positions: Map<PartitionName, GroupPosition>;
  /** Another one whenever somebody has other partitions than before, or is to have them. */
  version: number;
  /** When it was last read or joined, by the stamps of the log. */
  usedMs: number;
  /** It is forgotten when nobody has used it for so long: as the last member has said that has joined. */
  forgetAfterMs: number;
  /** Of a group whose members share the partitions out among themselves. */
  classic: ClassicGeneration | null;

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

  /** What its members ask for, patterns as well. */
  get wantedNames(): ReadonlySet<string> {
    return new Set([...this.members.values()].flatMap((member) => member.topics));
  }

  /** Why somebody is no member who says so. */
  whyOut(id: string): "DT_MQ_MEMBER_FENCED" | "DT_MQ_MEMBER_UNKNOWN" {
    const members = [...this.members.values(), ...(this.classic?.members ?? [])];
    const isReplaced = members.some(({ replacedId }) => replacedId === id);
    return isReplaced ? "DT_MQ_MEMBER_FENCED" : "DT_MQ_MEMBER_UNKNOWN";
  }

  ownerOf(name: PartitionName): string | null {
    return this.#owners.get(name) ?? null;
  }

  /** The partitions that a member reads, and those that it has to give back. */
  sharesOf(memberId: string): {
    readonly held: PartitionName[];
    readonly revoked: PartitionName[];
  } {
    const owned = [...this.#owners].filter(([, id]) => id === memberId).map(([name]) => name);
    return {
      held: owned.filter((name) => this.#target.get(name) === memberId),
      revoked: owned.filter((name) => this.#target.get(name) !== memberId),
    };
  }

  /** One that comes back under its name takes the place of the one before, and has its partitions at once. */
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

  /** A member reads these no more. */
  release(memberId: string, names: readonly PartitionName[]): void {
    for (const name of names) {
      if (this.#owners.get(name) === memberId && this.#target.get(name) !== memberId) {
        this.#owners.delete(name);
      }
    }
    this.#grant();
  }

  /** Members or topics have changed. */
  share(topics: ReadonlyMap<string, number>): void {
    const wanted = new Map([...this.members].map(([id, member]) => [id, member.topics]));
    const isWanted = (topic: string): boolean =>
      [...wanted.values()].some((names) => isNamed(topic, names));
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

  /** Who is to have a partition gets it when nobody has it. */
  #grant(): void {
    for (const [name, id] of this.#target) {
      if (!this.#owners.has(name)) {
        this.#owners.set(name, id);
        this.version++;
      }
    }
  }
}
