import { endOfHistory, historyTermOf, type Histories } from "../../history.ts";
import { isUnreadable, type MessageReader, type UnreadableError } from "./read-messages.ts";
import type { MessageSource, ReceivedMessage } from "./received-message.ts";

/** The offsets that retention or a trim deleted before a consumer read them. */
export interface SkippedMessages {
  readonly topic: string;
  readonly partition: number;
  /** The first offset that was skipped. */
  readonly offset: number;
  /** The offset at which the consumer continues. */
  readonly nextOffset: number;
}

/** The callbacks for messages that cannot be delivered. */
export interface SkipCallbacks {
  readonly onUnreadable: ((error: UnreadableError) => void) | null;
  readonly onSkipped: ((skipped: SkippedMessages) => void) | null;
}

/** Messages that were fetched together, or deleted messages if there is no reader. */
interface ReadyRun {
  readonly reader: MessageReader | null;
  readonly bytes: number;
  readonly endOffset: number;
}

/** A consumer's position in one partition. */
export class PartitionPosition implements MessageSource {
  readonly topic: string;
  readonly partition: number;
  readonly groupId: number;
  /** The offset of the next message to deliver. */
  offset: number;
  /** The offset of the next message to fetch. */
  fetchOffset: number;
  /** Fetched but not yet delivered. */
  #ready: ReadyRun[] = [];
  readyBytes = 0;
  /** The partition has more messages, so they can be fetched before these are processed. */
  #isBehind = false;
  /** The sequence number of the last response with messages. The partition that has waited longest is fetched first. */
  servedAt = 0;
  isPaused = false;
  /** A concurrent run is handling its messages. It buffers one response, outside the limit that the partitions share. */
  isBusy = false;
  /** The era of the request in flight, or -1 if there is none. */
  inFlightEra = -1;
  /** The last known leader, or 0 if unknown. */
  nodeId = 0;
  /** Incremented by each seek. Responses for an earlier era are discarded. */
  era = 0;
  /** The history that the offsets belong to. Null stands for that of the next response. */
  historyTerm: number | null = null;
  /** The messages that a loop without a group holds, and how many of them it has received. */
  held: { readonly messages: readonly ReceivedMessage[]; readonly count: number } | null = null;

  constructor(topic: string, partition: number, groupId: number, offset: number) {
    this.topic = topic;
    this.partition = partition;
    this.groupId = groupId;
    this.offset = offset;
    this.fetchOffset = offset;
  }

  get isWanted(): boolean {
    const hasRoom = !this.isReady || (this.#isBehind && !this.isBusy);
    return !this.isPaused && this.inFlightEra !== this.era && hasRoom;
  }

  get isReady(): boolean {
    return this.#ready.length > 0;
  }

  /** Buffers one or more fetched messages. `nextOffset` is the end offset of the partition. */
  add(reader: MessageReader, bytes: number, nextOffset: number): void {
    this.#ready.push({ reader, bytes, endOffset: reader.endOffset });
    this.readyBytes += bytes;
    this.fetchOffset = reader.endOffset;
    this.#isBehind = this.fetchOffset < nextOffset;
  }

  /** Continues at `startOffset` after the buffered messages, because the messages in between were deleted. */
  skipTo(startOffset: number): void {
    this.#ready.push({ reader: null, bytes: 0, endOffset: startOffset });
    this.fetchOffset = startOffset;
    this.#isBehind = false;
  }

  /**
   * Returns the next buffered messages and advances `offset`. The result is empty for a gap, for deleted messages and for
   * an unreadable batch. If a callback throws, or DT_MQ_CODEC has no callback, this throws and the position is unchanged.
   */
  take({ onUnreadable, onSkipped }: SkipCallbacks): readonly ReceivedMessage[] {
    const [run] = this.#ready;
    if (run === undefined) {
      return [];
    }
    const { topic, partition, era } = this;
    const { reader, endOffset } = run;
    let messages: readonly ReceivedMessage[] = [];
    let nextOffset = endOffset;
    if (reader === null) {
      onSkipped?.({ topic, partition, offset: this.offset, nextOffset });
    } else {
      try {
        messages = reader.next();
        nextOffset = (messages.at(-1)?.offset ?? this.offset - 1) + 1;
      } catch (error) {
        if (onUnreadable === null || !isUnreadable(error)) {
          throw error;
        }
        onUnreadable(error);
        reader.skip();
        nextOffset = error.fault.nextOffset;
      }
    }
    if (this.era !== era) {
      // A callback has called `seek`.
      return [];
    }
    const isDone = reader?.isDone ?? true;
    if (isDone) {
      this.#ready.shift();
      this.readyBytes -= run.bytes;
    }
    this.offset = isDone ? endOffset : nextOffset;
    return messages;
  }

  /** Records that the request for this era has completed. */
  endRequest(era: number): void {
    if (this.inFlightEra === era) {
      this.inFlightEra = -1;
    }
  }

  /** Continues in the partition's current history, at its first message if the position is past that. */
  enterHistory(histories: Histories): void {
    const end = endOfHistory(histories, this.historyTerm ?? Infinity);
    this.historyTerm = Math.max(this.historyTerm ?? 0, historyTermOf(histories));
    if (this.fetchOffset > end) {
      this.seek(Math.min(this.firstUnprocessed(), end));
    }
  }

  protected firstUnprocessed(): number {
    return this.held?.messages[this.held.count]?.offset ?? this.offset;
  }

  seek(offset: number): void {
    this.held = null;
    this.offset = offset;
    this.fetchOffset = offset;
    this.#ready = [];
    this.readyBytes = 0;
    this.era++;
  }
}
