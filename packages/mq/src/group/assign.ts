import { isNamed } from "./topic-names.ts";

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

/**
 * Assigns partitions to members as evenly as their subscriptions allow, moving as few as possible.
 * The result is deterministic, so all replicas agree.
 */
export function assign(
  topics: ReadonlyMap<string, number>,
  members: ReadonlyMap<string, readonly string[]>,
  before: ReadonlyMap<PartitionName, string>,
): Map<PartitionName, string> {
  const next = new Map<PartitionName, string>();
  const loads = new Map<string, PartitionName[]>([...members.keys()].map((id) => [id, []]));
  const free: { readonly name: PartitionName; readonly wanted: readonly string[] }[] = [];
  for (const [topic, count] of topics) {
    const wanted = [...members].filter(([, names]) => isNamed(topic, names)).map(([id]) => id);
    for (let partition = 0; partition < count; partition++) {
      const name = partitionName(topic, partition);
      const owner = before.get(name) ?? "";
      if (wanted.includes(owner)) {
        next.set(name, owner);
        loads.get(owner)?.push(name);
      } else if (wanted.length > 0) {
        free.push({ name, wanted });
      }
    }
  }
  for (const { name, wanted } of free) {
    const id = leastOf(wanted, loads);
    next.set(name, id);
    loads.get(id)?.push(name);
  }
  level(members, loads, next);
  return next;
}

/** Moves partitions one at a time from members that have at least two more than another subscribed member. */
function level(
  members: ReadonlyMap<string, readonly string[]>,
  loads: ReadonlyMap<string, PartitionName[]>,
  next: Map<PartitionName, string>,
): void {
  for (let move = findMove(members, loads); move !== null; move = findMove(members, loads)) {
    const { name, from, to } = move;
    const names = loads.get(from) ?? [];
    names.splice(names.indexOf(name), 1);
    loads.get(to)?.push(name);
    next.set(name, to);
  }
}

interface Move {
  readonly name: PartitionName;
  readonly from: string;
  readonly to: string;
}

function findMove(
  members: ReadonlyMap<string, readonly string[]>,
  loads: ReadonlyMap<string, PartitionName[]>,
): Move | null {
  const byLoad = [...loads].toSorted(([, a], [, b]) => a.length - b.length);
  for (const [from, names] of byLoad.toReversed()) {
    for (const [to, others] of byLoad) {
      if (others.length + 1 >= names.length) {
        break;
      }
      const wanted = members.get(to) ?? [];
      const name = names.findLast((each) => isNamed(readPartitionName(each).topic, wanted));
      if (name !== undefined) {
        return { name, from, to };
      }
    }
  }
  return null;
}

function leastOf(ids: readonly string[], loads: ReadonlyMap<string, PartitionName[]>): string {
  const loadOf = (id: string): number => loads.get(id)?.length ?? 0;
  return ids.reduce((least, id) => (loadOf(id) < loadOf(least) ? id : least));
}
