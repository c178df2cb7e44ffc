import { settled } from "@dt/codec/internal";
import type { ConfigEntry, LogState, TermRun } from "../../core/log/log-state.ts";
import type { NodeId } from "../../core/message.ts";
import type { EntryBatch } from "../../entry/entry-batch.ts";
import { configsOf } from "../../log/batch-configs.ts";
import type { RaftLog } from "../../log/raft-log.ts";
import { type EntryResponse, type EntryRequest, FetchResult } from "./entry-fetch.ts";

/** Bytes asked for at once. */
const FETCH_BYTES = 1 << 20;
/** For an entry that is on its way to the disk of a member. */
const MAX_TRIES = 10;
/** Earlier versions do not say what they have in memory: it is on their disk when so many entries that were waited for are. */
const MAX_WAITS = 3;

/** Where a log lost entries behind its last one, when nothing tells how many there were. */
export interface LostEnd {
  readonly file: string;
  readonly offset: number;
}

/** What a log adds to `RaftLog` that can lose its end in this way. */
export interface LostEndLog {
  /** Null for a log that has all that it acknowledged. */
  readonly lostEnd?: LostEnd | null;
  /** The log has all that was there: from now on it opens as any other. */
  confirmEnd?(): Promise<void>;
}

export interface EndSearchParts {
  readonly log: RaftLog & LostEndLog;
  /** Every other node that votes. */
  readonly voters: readonly NodeId[];
  readonly ask: (peer: NodeId, request: EntryRequest) => Promise<EntryResponse>;
  /** Before a member is asked again. */
  readonly pause: () => Promise<void>;
}

/** How far the log of another member goes beyond this one. */
interface OtherEnd {
  readonly peer: NodeId;
  readonly term: number;
  readonly index: number;
}

export interface EndSearch {
  /** What the log holds now. */
  readonly state: LogState;
  /** What the others have answered where the end is not known; null when the log has all that was there. */
  readonly answers: ReadonlyMap<NodeId, FetchResult> | null;
}

/**
 * Looks for entries behind the last one of a log that may have acknowledged some which it has no more. What is committed
 * with the word of this node is in the log of another voter, and so in the newest of all their logs, by term and index as
 * in an election. So every one of them has to answer, and this node takes over what the newest has.
 */
export async function findEnd(parts: EndSearchParts, state: LogState): Promise<EndSearch> {
  const { log, voters } = parts;
  const answers = new Map<NodeId, FetchResult>();
  let newest: OtherEnd = { peer: 0, term: 0, index: 0 };
  for (const peer of voters) {
    let end: OtherEnd = { peer, term: 0, index: 0 };
    const result = await readBehind(parts, state, peer, Infinity, ({ term, lastIndex }) => {
      end = { peer, term, index: lastIndex };
      return Promise.resolve();
    });
    answers.set(peer, result);
    if (end.term > newest.term || (end.term === newest.term && end.index > newest.index)) {
      newest = end;
    }
  }
  if (
    voters.length === 0 ||
    [...answers.values()].some((result) => result !== FetchResult.absent)
  ) {
    return { state, answers };
  }
  let found = state;
  if (newest.peer !== 0) {
    await readBehind(parts, state, newest.peer, newest.index, async (batch) => {
      found = await append(log, found, batch);
    });
    if (found.lastIndex < newest.index) {
      // It cannot be read on, or was cut meanwhile: all are asked once more.
      return { state: found, answers: answers.set(newest.peer, FetchResult.unknown) };
    }
  }
  await log.confirmEnd?.();
  return { state: found, answers: null };
}

/**
 * Goes through what a member has behind the end of a log, up to an index at least; `absent` when that was everything. While the
 * group is written to there is always more: what was not in the memory of that member when the first entry had to be waited for
 * cannot have been acknowledged before.
 */
async function readBehind(
  { ask, pause }: EndSearchParts,
  { lastIndex, lastChain }: LogState,
  peer: NodeId,
  untilIndex: number,
  take: (batch: EntryBatch) => Promise<void>,
): Promise<FetchResult> {
  let endIndex = untilIndex;
  let firstIndex = lastIndex + 1;
  let prevChain = lastChain;
  let tries = 0;
  for (let waits = 0; ;) {
    const wanted = { firstIndex, lastIndex: Number.MAX_SAFE_INTEGER, prevChain };
    const answer = await ask(peer, { ...wanted, maxBytes: FETCH_BYTES });
    const last = answer.batches.at(-1);
    if (answer.result === FetchResult.unknown) {
      const isThere = firstIndex > lastIndex + 1 || answer.endIndex !== undefined;
      if (!isThere || tries++ >= MAX_TRIES) {
        return answer.result;
      }
      endIndex = Math.min(endIndex, answer.endIndex ?? Infinity);
      await pause();
      continue;
    }
    if (answer.result !== FetchResult.entries || last === undefined) {
      return answer.result;
    }
    waits += tries > 0 ? 1 : 0;
    tries = 0;
    for (const batch of answer.batches) {
      await take(batch);
    }
    if (last.lastIndex >= endIndex || (endIndex === Infinity && waits >= MAX_WAITS)) {
      return FetchResult.absent;
    }
    firstIndex = last.lastIndex + 1;
    prevChain = last.chain;
  }
}

/** Stores entries behind the last one, in a term that has them. */
async function append(log: RaftLog, state: LogState, batch: EntryBatch): Promise<LogState> {
  const isNewTerm = batch.term > state.hardState.term;
  const hardState = isNewTerm ? { ...state.hardState, term: batch.term, vote: 0 } : state.hardState;
  const io = { term: hardState.term, sequence: 0 };
  const change = { io, hardState: isNewTerm ? hardState : null, reset: null, truncateFrom: 0 };
  await settled((done) => log.write({ ...change, batches: [batch] }, done));
  const { term, firstIndex, lastIndex, chain: lastChain } = batch;
  const runs: TermRun[] = state.termRuns.at(-1)?.term === term ? [] : [{ firstIndex, term }];
  const configs: ConfigEntry[] = [...state.configs, ...configsOf(batch)];
  const termRuns = [...state.termRuns, ...runs];
  return { ...state, hardState, lastIndex, lastChain, termRuns, configs };
}
