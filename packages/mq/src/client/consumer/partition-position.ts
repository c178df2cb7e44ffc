import { isUnreadable, type MessageReader, type UnreadableError } from "./read-messages.ts";
import type { MessageSource, ReceivedMessage } from "./received-message.ts";

/** Messages that were fetched together. */
interface ReadyRun {
  readonly reader: MessageReader;
  readonly bytes: number;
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
  /** The era of the request in flight, or -1 if there is none. */
  inFlightEra = -1;
  /** The last known leader, or 0 if unknown. */
  nodeId = 0;
  /** Incremented by each seek. Responses for an earlier era are discarded. */
  era = 0;

  constructor(topic: string, partition: number, groupId: number, offset: number) {
    this.topic = topic;
    this.partition = partition;
    this.groupId = groupId;
    this.offset = offset;
    this.fetchOffset = offset;
  }

  get isWanted(): boolean {
    return !this.isPaused && this.inFlightEra !== this.era && (!this.isReady || this.#isBehind);
  }

  get isReady(): boolean {
    return this.#ready.length > 0;
  }

  /** Buffers one or more fetched messages. `nextOffset` is the end offset of the partition. */
  add(reader: MessageReader, bytes: number, nextOffset: number): void {
    this.#ready.push({ reader, bytes });
    this.readyBytes += bytes;
    this.fetchOffset = reader.endOffset;
    this.#isBehind = this.fetchOffset < nextOffset;
  }

  /**
   * Returns the next buffered run, or null if there is none. At a batch that cannot be read, it calls `onUnreadable`
   * and seeks past the batch. Without `onUnreadable` it throws DT_MQ_CODEC.
   */
  take(onUnreadable: ((error: UnreadableError) => void) | null): readonly ReceivedMessage[] | null {
    const [run] = this.#ready;
    if (run === undefined) {
      return null;
    }
    let messages: readonly ReceivedMessage[];
    try {
      messages = run.reader.next();
    } catch (error) {
      if (onUnreadable === null || !isUnreadable(error)) {
        throw error;
      }
      onUnreadable(error);
      this.seek(error.fault.nextOffset);
      return null;
    }
    if (run.reader.isDone) {
      this.#ready.shift();
      this.readyBytes -= run.bytes;
    }
    const last = messages.at(-1);
    if (last === undefined) {
      return null;
    }
    this.offset = last.offset + 1;
    return messages;
  }

  /** Records that the request for this era has completed. */
  endRequest(era: number): void {
    if (this.inFlightEra === era) {
      this.inFlightEra = -1;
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
