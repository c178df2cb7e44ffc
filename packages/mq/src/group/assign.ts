import { hash } from "node:crypto";
import { bisect } from "@dt/codec/internal";
import { matcherOf } from "./topic-names.ts";

/** `<topic>/<number>`. Topic names cannot contain a slash. */
export type PartitionName = string;

export function partitionName(topic: string, partition: number): PartitionName {
  return `${topic}/${partition}`;
}

export function readPartitionName(name: PartitionName): {
  readonly topic: string;
  readonly partition: number;
} {
  const at = name.indexOf("/");
  return { topic: name.slice(0, at), partition: Number(name.slice(at + 1)) };
}

/** Members with equal lists of topic names and patterns share one subscription. */
interface Subscription {
  readonly wants: (topic: string) => boolean;
  memberCount: number;
}

interface Partition {
  readonly name: PartitionName;
  readonly topic: string;
  /** The position among the partitions of all topics. */
  readonly rank: number;
}

interface Share {
  readonly id: string;
  /** The position in join order. */
  readonly rank: number;
  readonly subscription: Subscription;
  /** Sorted by rank between changes. */
  readonly partitions: Partition[];
}

/** A member's list of topics never changes, so its key is computed once. */
const KEYS = new WeakMap<readonly string[], string>();

function keyOf(names: readonly string[]): string {
  const key = KEYS.get(names) ?? hash("sha256", JSON.stringify(names), "base64");
  KEYS.set(names, key);
  return key;
}

/** Returns the topic names and patterns of all lists. */
export function namesIn(lists: readonly (readonly string[])[]): Set<string> {
  return new Set([...new Map(lists.map((names) => [keyOf(names), names])).values()].flat());
}

/**
 * Assigns partitions to members as evenly as their subscriptions allow, moving as few as possible. Replicas of all
 * versions apply this, so its result for a given input must never change. `add` and `remove` give the same result as a
 * new `Assignment`, but visit only the partitions that move.
 */
export class Assignment {
  /** The member of each partition. */
  readonly target: Map<PartitionName, string> = new Map();
  readonly #subscriptions = new Map<string, Subscription>();
  readonly #shares = new Map<string, Share>();
  /** Sorted by `compareLoads`. */
  readonly #byLoad: Share[];
  #nextRank = 0;

  constructor(
    topics: ReadonlyMap<string, number>,
    members: ReadonlyMap<string, readonly string[]>,
    before: ReadonlyMap<PartitionName, string>,
  ) {
    members.forEach((names, id) => this.#createShare(id, names));
    const free: Partition[] = [];
    let rank = 0;
    for (const [topic, count] of topics) {
      for (let index = 0; index < count; index++) {
        const partition = { name: partitionName(topic, index), topic, rank: rank++ };
        const owner = this.#shares.get(before.get(partition.name) ?? "");
        if (owner?.subscription.wants(topic) === true) {
          this.target.set(partition.name, owner.id);
          owner.partitions.push(partition);
        } else {
          free.push(partition);
        }
      }
    }
    this.#byLoad = [...this.#shares.values()].toSorted(compareLoads);
    this.#balance(free);
  }

  /** Adds a new member and returns the partitions that moved. Returns null and does nothing if its subscription is new. */
  add(id: string, names: readonly string[]): PartitionName[] | null {
    if (!this.#subscriptions.has(keyOf(names))) {
      return null;
    }
    this.#insert(this.#createShare(id, names));
    return this.#balance([]);
  }

  /** Removes a member and returns the partitions that moved. Returns null and does nothing if no other member has its subscription. */
  remove(id: string): PartitionName[] | null {
    const share = this.#shares.get(id);
    if (share === undefined || share.subscription.memberCount === 1) {
      return null;
    }
    share.subscription.memberCount--;
    this.#shares.delete(id);
    this.#extract(share);
    return this.#balance(share.partitions);
  }

  #createShare(id: string, names: readonly string[]): Share {
    const key = keyOf(names);
    const subscription = this.#subscriptions.get(key) ?? {
      wants: matcherOf(names),
      memberCount: 0,
    };
    subscription.memberCount++;
    this.#subscriptions.set(key, subscription);
    const share = { id, rank: this.#nextRank++, subscription, partitions: [] };
    this.#shares.set(id, share);
    return share;
  }

  /** Gives each free partition to its least loaded subscriber, and then evens out the loads. Returns the partitions that moved. */
  #balance(free: readonly Partition[]): PartitionName[] {
    const moved: PartitionName[] = [];
    const receivers = new Set<Share>();
    const give = (partition: Partition, to: Share): void => {
      this.#extract(to);
      to.partitions.push(partition);
      this.#insert(to);
      this.target.set(partition.name, to.id);
      moved.push(partition.name);
      receivers.add(to);
    };
    for (const partition of free) {
      const least = this.#byLoad.find(({ subscription }) => subscription.wants(partition.topic));
      if (least !== undefined) {
        give(partition, least);
      }
    }
    for (let move = this.#takeSurplus(); move !== null; move = this.#takeSurplus()) {
      give(move.partition, move.to);
    }
    receivers.forEach(({ partitions }) => partitions.sort((a, b) => a.rank - b.rank));
    return moved;
  }

  /** Takes a partition from a member that has at least two more than another subscriber. Returns null if there is none. */
  #takeSurplus(): { readonly partition: Partition; readonly to: Share } | null {
    const byLoad = this.#byLoad;
    // Of the members with one subscription, only the least loaded can be the target.
    const targets = new Map<Subscription, Share>();
    for (let at = 0; targets.size < this.#subscriptions.size; at++) {
      const share = byLoad[at] as Share;
      targets.set(share.subscription, targets.get(share.subscription) ?? share);
    }
    for (let at = byLoad.length - 1; at > 0; at--) {
      const from = byLoad[at] as Share;
      if (!hasSurplus(from, byLoad[0] as Share)) {
        break;
      }
      for (const to of targets.values()) {
        if (!hasSurplus(from, to)) {
          break;
        }
        const index = from.partitions.findLastIndex(({ topic }) => to.subscription.wants(topic));
        if (index >= 0) {
          this.#extract(from);
          const partition = from.partitions.splice(index, 1)[0] as Partition;
          this.#insert(from);
          return { partition, to };
        }
      }
    }
    return null;
  }

  #insert(share: Share): void {
    this.#byLoad.splice(this.#indexOf(share), 0, share);
  }

  #extract(share: Share): void {
    this.#byLoad.splice(this.#indexOf(share), 1);
  }

  /** Returns the index or insertion point of a share in `#byLoad`. */
  #indexOf(share: Share): number {
    const shares = this.#byLoad;
    return bisect(0, shares.length, (at) => compareLoads(shares[at] as Share, share) < 0);
  }
}

function compareLoads(a: Share, b: Share): number {
  return a.partitions.length - b.partitions.length || a.rank - b.rank;
}

function hasSurplus(from: Share, to: Share): boolean {
  return from.partitions.length > to.partitions.length + 1;
}
