// The leader keeps a 32-bit checksum of each message id, in blocks of 1,024 offsets. It builds the blocks of a queue's
// unfinished jobs from the log at the first lookup, and releases them after 10 to 20 minutes without a lookup. A match is
// verified against the message.
//
// A cancellation removes the job from the open jobs or from its range. For an unread job it stores the offset until the
// queue passes it.
import { crc32 } from "node:zlib";
import type { JobHeaders } from "../../../batch/job-headers.ts";
import type { JobRequest } from "../../../command/work.ts";
import { BLOCK_MESSAGES } from "../../../partition/job-notes.ts";
import { WORD_BITS } from "../../../partition/offset-set.ts";
import type { PartitionState } from "../../../partition/partition-state.ts";
import { isRepetition } from "../../../partition/seen-ids.ts";
import { takesTag } from "../../../partition/work-queues.ts";
import type { PartitionReader } from "../../fetch/partition-reader.ts";
import { pace } from "../../resources.ts";
import { BatchFinder } from "../dispatch/open-batch.ts";
import type { JobMessage } from "../plan/work-plan.ts";

/** The limit for the whole process: 64 MiB. Further blocks are read again for each lookup. */
const MAX_BLOCKS = 16_384;
/** Blocks that no lookup has needed for this long are released. */
const KEPT_MS = 600_000;
/** The work of indexing one message, for `pace`. */
const MESSAGE_BYTES = 256;
/** A lookup stops at this many messages, which must fit into one log entry. */
const MAX_FOUND = 10_000;
/** How far back `findOriginals` searches, because a send waits for it. */
const MAX_ORIGINAL_BLOCKS = 100;

let blockCount = 0;

interface FoundMessage extends JobMessage {
  /** When the leader appended it. */
  readonly stampMs: number;
}

/** The checksums of the ids of consecutive messages. */
interface Block {
  readonly checksums: Uint32Array;
  /** The offset after the last indexed message. */
  endOffset: number;
  isUsed: boolean;
}

/** Finds the messages of a partition by their id. The leader builds this cache from the log when a lookup needs it. */
export class JobIndex {
  readonly #state: PartitionState;
  readonly #finder: BatchFinder;
  /** By offset divided by `BLOCK_MESSAGES`. */
  readonly #blocks = new Map<number, Block>();
  /** Lookups run one at a time, because they share the finder and the blocks. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(state: PartitionState, reader: PartitionReader) {
    this.#state = state;
    this.#finder = new BatchFinder(reader);
  }

  /** Returns the messages with the id that may be unfinished jobs of the queue, oldest first. */
  find({ queue, id }: JobRequest): Promise<JobMessage[]> {
    return this.#search(
      id,
      () => this.#blocksOf(queue),
      (found) => found.length >= MAX_FOUND,
    );
  }

  /** Returns the last message with the id that is a failed job or in the queue's history, or null. A later job takes the id from a failed one. */
  async findFinished({ queue, id }: JobRequest): Promise<JobMessage | null> {
    const stored = this.#state.queues.all.get(queue);
    if (stored === undefined || stored.control === null) {
      return null;
    }
    const { failed, notes } = stored.control;
    const isFinished = ({ offset }: JobMessage): boolean =>
      notes.finished.all.has(offset) || failed.get(offset) !== undefined;
    const blocks = (): number[] =>
      [...new Set([...notes.finished.blocks, ...failed.blocks.keys()])].toSorted((a, b) => b - a);
    const messages = await this.#search(id, blocks, (found) => found.some(isFinished));
    const last = messages.findLast(isFinished) ?? null;
    const failure = last === null ? undefined : failed.get(last.offset);
    if (last === null || failure === undefined) {
      return last;
    }
    const isLaterJob = (later: FoundMessage): boolean =>
      later.headers.deliverTo === undefined &&
      takesTag(stored.hasWorker ? stored.tags : null, later.headers.tag) &&
      !wasIgnored(later, last.headers, failure.timeMs);
    return (await this.#hasAfter(id, last.offset, isLaterJob)) ? null : last;
  }

  /** Maps repetitions of an id without `unique` to the offsets of the jobs that they repeat. One whose job is not found maps to itself. */
  findOriginals(queue: string, repetitions: readonly number[]): Promise<Map<number, number>> {
    return this.#inTurn(async () => {
      const stored = this.#state.queues.all.get(queue);
      const ids = new Map<number, string | null>();
      const checksums = new Set<number>();
      for (const offset of repetitions.toSorted((a, b) => a - b)) {
        const batch = await this.#finder.find(offset);
        ids.set(offset, batch?.headersOf(offset).idHash ?? null);
        checksums.add(checksumOf(batch?.idOf(offset) ?? Buffer.alloc(0)));
        await pace(MESSAGE_BYTES);
      }
      const missing = new Set(
        [...ids.values()].filter((id) => id !== null && stored?.ids.all.has(id)),
      );
      const originals = new Map<string | null, number>();
      const endOffset = Math.max(...repetitions);
      const last = Math.floor(endOffset / BLOCK_MESSAGES);
      const first = Math.max(
        last - MAX_ORIGINAL_BLOCKS,
        Math.floor(this.#state.startOffset / BLOCK_MESSAGES),
      );
      for (let number = last; number >= first && missing.size > 0; number--) {
        const base = number * BLOCK_MESSAGES;
        const block = this.#blockOf(number);
        await this.#fill(block, base, Math.min(endOffset, base + BLOCK_MESSAGES));
        for (const [at, checksum] of block.checksums.entries()) {
          const offset = base + at;
          if (
            checksums.has(checksum) &&
            stored?.control?.notes.duplicate.all.has(offset) !== true
          ) {
            const headers = (await this.#finder.find(offset))?.headersOf(offset);
            const id = headers?.unique === undefined ? (headers?.idHash ?? null) : null;
            // The queue remembers the timestamp of the message that it has accepted.
            if (
              id !== null &&
              stored?.ids.all.get(id) === headers?.timestampMs &&
              missing.delete(id)
            ) {
              originals.set(id, offset);
            }
          }
        }
        await pace(BLOCK_MESSAGES * MESSAGE_BYTES);
      }
      return new Map(
        Array.from(ids, ([offset, id]) => [offset, Math.min(offset, originals.get(id) ?? offset)]),
      );
    });
  }

  /** Whether a unique job with the id follows the offset, in any state. */
  hasUniqueAfter(id: Uint8Array, after: number): Promise<boolean> {
    return this.#hasAfter(id, after, ({ headers }) => headers.unique !== undefined);
  }

  async #hasAfter(
    id: Uint8Array,
    after: number,
    matches: (message: FoundMessage) => boolean,
  ): Promise<boolean> {
    const isLater = (message: FoundMessage): boolean => message.offset > after && matches(message);
    const blocks = (): number[] => {
      const first = Math.floor(Math.max(after, this.#state.startOffset) / BLOCK_MESSAGES);
      const length = Math.ceil(this.#state.nextOffset / BLOCK_MESSAGES) - first;
      return Array.from({ length }, (_, at) => first + at);
    };
    return (await this.#search(id, blocks, (found) => found.some(isLater))).some(isLater);
  }

  #search(
    id: Uint8Array,
    blocks: () => number[],
    isEnough: (found: FoundMessage[]) => boolean,
  ): Promise<FoundMessage[]> {
    return this.#inTurn(async () => {
      const checksum = checksumOf(id);
      const found: FoundMessage[] = [];
      const endOffset = this.#state.nextOffset;
      for (const number of blocks()) {
        const base = number * BLOCK_MESSAGES;
        const blockEnd = Math.min(endOffset, base + BLOCK_MESSAGES);
        const block = this.#blockOf(number);
        if (block.endOffset < blockEnd) {
          await this.#fill(block, base, blockEnd);
        }
        for (let at = -1; (at = block.checksums.indexOf(checksum, at + 1)) >= 0;) {
          const offset = base + at;
          const batch = offset < blockEnd ? await this.#finder.find(offset) : null;
          if (batch?.idOf(offset)?.equals(id) === true) {
            found.push({ offset, headers: batch.headersOf(offset), stampMs: batch.stampMs });
          }
        }
        if (isEnough(found)) {
          break;
        }
      }
      return found;
    });
  }

  /** Returns a batch with one message, or null if the message was deleted. */
  pick(offset: number): Promise<Buffer | null> {
    return this.#inTurn(async () => (await this.#finder.find(offset))?.pick([offset]) ?? null);
  }

  /** Lends the finder to `run`. */
  read<T>(run: (finder: BatchFinder) => Promise<T>): Promise<T> {
    return this.#inTurn(() => run(this.#finder));
  }

  #inTurn<T>(run: () => Promise<T>): Promise<T> {
    const result = this.#last.then(run);
    // The caller receives the error.
    this.#last = Promise.allSettled([result]).then(() => {});
    return result;
  }

  /** The ascending numbers of the blocks that contain the queue's unfinished jobs. */
  #blocksOf(name: string): number[] {
    const { queues, startOffset, nextOffset } = this.#state;
    const queue = queues.all.get(name);
    const numbers = new Set<number>();
    const add = (first: number, last: number): void => {
      for (let at = Math.floor(first / BLOCK_MESSAGES); at * BLOCK_MESSAGES <= last; at++) {
        numbers.add(at);
      }
    };
    queue?.open.forEach((_, offset) => add(offset, offset));
    queue?.control?.waiting.words.forEach((_, at) => add(at * WORD_BITS, at * WORD_BITS));
    queue?.ranges.forEach(({ firstOffset, lastOffset }) => add(firstOffset, lastOffset));
    add(Math.max(queue?.nextOffset ?? 0, startOffset), nextOffset - 1);
    return [...numbers].toSorted((a, b) => a - b);
  }

  #blockOf(number: number): Block {
    let block = this.#blocks.get(number);
    if (block === undefined) {
      const checksums = new Uint32Array(BLOCK_MESSAGES);
      block = { checksums, endOffset: number * BLOCK_MESSAGES, isUsed: true };
      if (blockCount < MAX_BLOCKS) {
        blockCount++;
        if (this.#blocks.set(number, block).size === 1) {
          setTimeout(sweep, KEPT_MS, this.#blocks).unref();
        }
      }
    }
    block.isUsed = true;
    return block;
  }

  async #fill(block: Block, base: number, endOffset: number): Promise<void> {
    while (block.endOffset < endOffset) {
      const first = Math.max(block.endOffset, this.#state.startOffset);
      const batch = first < endOffset ? await this.#finder.find(first) : null;
      const end = Math.min(endOffset, batch?.endOffset ?? first + 1);
      for (let offset = first; batch !== null && offset < end; offset++) {
        const id = batch.idOf(offset);
        block.checksums[offset - base] = id === null ? 0 : checksumOf(id);
      }
      block.endOffset = end;
      await pace(Math.max(0, end - first) * MESSAGE_BYTES);
    }
  }
}

/** Whether a job that was unfinished until `endMs` has made its queue ignore a later message with its id. */
function wasIgnored({ headers, stampMs }: FoundMessage, job: JobHeaders, endMs: number): boolean {
  return headers.unique === undefined
    ? job.unique === undefined && isRepetition(job.timestampMs, headers.timestampMs)
    : job.unique !== undefined && headers.unique !== "debounce" && stampMs < endMs;
}

/** Never 0, which stands for a message without an id. */
function checksumOf(id: Uint8Array): number {
  return Math.max(1, crc32(id));
}

/** Releases the blocks that were not used since the last sweep. */
function sweep(blocks: Map<number, Block>): void {
  for (const [number, block] of blocks) {
    if (!block.isUsed) {
      blocks.delete(number);
      blockCount--;
    }
    block.isUsed = false;
  }
  if (blocks.size > 0) {
    setTimeout(sweep, KEPT_MS, blocks).unref();
  }
}
