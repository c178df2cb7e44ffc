import { hash } from "node:crypto";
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

/** Whether a member subscribes to a topic. Members with equal subscriptions share one function. */
type Subscription = (topic: string) => boolean;

interface Share {
  readonly id: string;
  readonly wants: Subscription;
  readonly partitions: { readonly name: PartitionName; readonly topic: string }[];
}

/** A member's list of topics never changes, so its key is computed once. */
const KEYS = new WeakMap<readonly string[], string>();

/**
 * Assigns partitions to members as evenly as their subscriptions allow, moving as few as possible.
 * Replicas of all versions apply this, so its result for a given input must never change.
 */
export function assign(
  topics: ReadonlyMap<string, number>,
  members: ReadonlyMap<string, readonly string[]>,
  before: ReadonlyMap<PartitionName, string>,
): Map<PartitionName, string> {
  const subscriptions = subscriptionsOf(members.values());
  const shares = Array.from(members.keys(), (id, at): Share => ({
    id,
    wants: subscriptions[at] as Subscription,
    partitions: [],
  }));
  const byId = new Map(shares.map((share) => [share.id, share]));
  const next = new Map<PartitionName, string>();
  const free = new Map<string, PartitionName[]>();
  for (const [topic, count] of topics) {
    const names: PartitionName[] = [];
    for (let partition = 0; partition < count; partition++) {
      const name = partitionName(topic, partition);
      const owner = byId.get(before.get(name) ?? "");
      if (owner?.wants(topic) === true) {
        next.set(name, owner.id);
        owner.partitions.push({ name, topic });
      } else {
        names.push(name);
      }
    }
    free.set(topic, names);
  }
  for (const [topic, names] of free) {
    const wanting = names.length === 0 ? [] : shares.filter(({ wants }) => wants(topic));
    for (const name of wanting.length === 0 ? [] : names) {
      const least = wanting.reduce((one, other) =>
        other.partitions.length < one.partitions.length ? other : one,
      );
      next.set(name, least.id);
      least.partitions.push({ name, topic });
    }
  }
  while (moveOne(shares, next)) {
    // Each move reduces the imbalance.
  }
  return next;
}

/** Returns one subscription for each list of topic names and patterns. */
export function subscriptionsOf(lists: Iterable<readonly string[]>): Subscription[] {
  const distinct = new Map<string, Subscription>();
  return Array.from(lists, (names) => {
    const key = KEYS.get(names) ?? hash("sha256", JSON.stringify(names), "base64");
    KEYS.set(names, key);
    const subscription = distinct.get(key) ?? matcherOf(names);
    distinct.set(key, subscription);
    return subscription;
  });
}

/** Moves a partition from a member that has at least two more than another subscribed member. Returns false if there is none. */
function moveOne(shares: readonly Share[], next: Map<PartitionName, string>): boolean {
  const byLoad = shares.toSorted((a, b) => a.partitions.length - b.partitions.length);
  // Of the members with one subscription, only the least loaded can be the target.
  const targets = new Map<Subscription, Share>();
  for (const share of byLoad) {
    if (!targets.has(share.wants)) {
      targets.set(share.wants, share);
    }
  }
  for (const { partitions } of byLoad.toReversed()) {
    for (const to of targets.values()) {
      if (to.partitions.length + 1 >= partitions.length) {
        break;
      }
      const at = partitions.findLastIndex(({ topic }) => to.wants(topic));
      const [moved] = at < 0 ? [] : partitions.splice(at, 1);
      if (moved !== undefined) {
        to.partitions.push(moved);
        next.set(moved.name, to.id);
        return true;
      }
    }
  }
  return false;
}
