import { is, type Rule } from "@dt/codec/internal";

/*
 * A restore or a recovery starts a new history of a partition, which reuses the offsets of the lost messages. An offset therefore
 * names a message only together with a *history term*: the start, in seconds, of the history in which it was obtained, or 0 for the
 * first history. Later histories have higher terms. See docs/internals/work-queues.md.
 */

/** The start of a partition's history. */
interface PartitionHistory {
  readonly term: number;
  /** The offset of its first message. The messages before it have survived. */
  readonly offset: number;
  readonly timestampMs: number;
}

/** The histories of a partition after its first one, oldest first. See `withUncommitted` for two elements with the same term. */
export type Histories = readonly PartitionHistory[];

/** No message has this offset. */
const NO_OFFSET = Number.MAX_SAFE_INTEGER - 1;

export function historyTermOf(histories: Histories): number {
  return histories.at(-1)?.term ?? 0;
}

/** The offset from which the messages of a history are lost. Infinity for the current history. */
export function endOfHistory(histories: Histories, historyTerm: number): number {
  return histories.find(({ term }) => term > historyTerm)?.offset ?? Infinity;
}

/**
 * Records that a recovery has kept the messages from `offset` on without knowing whether they were committed. A lost leader may
 * have stored other messages there, so earlier histories end at `offset`. The second element of that term keeps its first new message.
 */
export function withUncommitted(histories: Histories, offset: number): Histories {
  const all = histories.flatMap((history, at) => {
    const previous = histories[at - 1];
    const end = Math.max(offset, previous?.offset ?? 0);
    const isLowered = previous?.term !== history.term && end < history.offset;
    return isLowered ? [{ ...history, offset: end }, history] : [history];
  });
  return all.length === histories.length ? histories : all;
}

/** Undoes `withUncommitted`, for readers that must not repeat a surviving message. */
export function withoutUncommitted(histories: Histories): Histories {
  return histories.filter(({ term }, at) => histories[at + 1]?.term !== term);
}

/** The optional byte of a `histories` request that asks for the elements of `withUncommitted` too. */
export const WITH_UNCOMMITTED = 1;

/**
 * Whether `offset` may have named another message in that history. This holds for every offset of an abandoned history that
 * the partition does not descend from, as after the restore of another backup.
 */
function isLost(histories: Histories, historyTerm: number, offset: number): boolean {
  const end = endOfHistory(histories, historyTerm);
  const isAncestor = historyTerm === 0 || histories.some(({ term }) => term === historyTerm);
  return offset >= end || (end < Infinity && !isAncestor);
}

/** The value of `JobRef.history`. The raft group tells a topic from a lost one of the same name. */
export function historyName(groupId: number, historyTerm: number): string {
  return `${groupId}.${historyTerm}`;
}

export function isHistoryName(name: unknown): name is string {
  return typeof name === "string" && /^\d{1,10}\.\d{1,10}$/u.test(name);
}

export const HISTORY_NAME: Rule = is.optional(is.matching("the history of a job", isHistoryName));

/**
 * Returns a function that replaces the offsets of the named history's lost messages with one that no message has.
 * The messages of `withUncommitted` count as lost, because their offsets may have named others.
 */
export function offsetsFrom(
  name: string,
  groupId: number,
  histories: Histories,
): (offset: number) => number {
  const [ownGroupId, historyTerm = 0] = name.split(".").map(Number);
  return (offset) =>
    ownGroupId !== groupId || isLost(histories, historyTerm, offset) ? NO_OFFSET : offset;
}

/** The parent key in the cluster metadata: `mq/histories/<group id>`. */
export const HISTORIES = "mq/histories";
