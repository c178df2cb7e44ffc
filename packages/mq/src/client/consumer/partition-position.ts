import type { MessageSource, ReceivedMessage } from "./received-message.ts";

/** Messages that came together. */
interface ReadyRun {
  readonly messages: readonly ReceivedMessage[];
  readonly bytes: number;
}

/** Where a consumer stands in one partition. */
export class PartitionPosition implements MessageSource {
  readonly topic: string;
  readonly partition: number;
  readonly groupId: number;
  /** Of the next message that the program gets. */
  offset: number;
  /** Of the next message to ask for. */
  fetchOffset: number;
  /** Fetched, and not handed out yet. */
  #ready: ReadyRun[] = [];
  readyBytes = 0;
  /** There are more messages already: they need not wait until the program has dealt with these. */
  #isBehind = false;
  /** Which of all answers with messages its last one was: who has waited longest is served first. */
  servedAt = 0;
  isPaused = false;
  /** The era that a request in flight is for; -1 when there is none. */
  askedEra = -1;
  /** Which node leads it, as it said last; 0 while that is not known. */
  nodeId = 0;
  /** What was asked for before the last seek is not wanted. */
  era = 0;

  constructor(topic: string, partition: number, groupId: number, offset: number) {
    this.topic = topic;
    this.partition = partition;
    this.groupId = groupId;
    this.offset = offset;
    this.fetchOffset = offset;
  }

  get isWanted(): boolean {
    return !this.isPaused && this.askedEra !== this.era && (!this.isReady || this.#isBehind);
  }

  get isReady(): boolean {
    return this.#ready.length > 0;
  }

  /** Messages have come, one at least, of a partition that ends at `nextOffset`. */
  add(messages: readonly ReceivedMessage[], bytes: number, nextOffset: number): void {
    this.#ready.push({ messages, bytes });
    this.readyBytes += bytes;
    this.fetchOffset = endOf(messages);
    this.#isBehind = this.fetchOffset < nextOffset;
  }

  /** Hands out the next ones that are ready; null when there are none. */
  take(): readonly ReceivedMessage[] | null {
    const run = this.#ready.shift();
    if (run === undefined) {
      return null;
    }
    this.readyBytes -= run.bytes;
    this.offset = endOf(run.messages);
    return run.messages;
  }

  /** A request for the era is over. */
  answered(era: number): void {
    if (this.askedEra === era) {
      this.askedEra = -1;
    }
  }

  seek(offset: number): void {
    this.offset = offset;
    this.fetchOffset = offset;
    this.#ready = [];
    this.readyBytes = 0;
    this.era++;
  }
}

function endOf(messages: readonly ReceivedMessage[]): number {
  return (messages.at(-1)?.offset ?? -1) + 1;
}
