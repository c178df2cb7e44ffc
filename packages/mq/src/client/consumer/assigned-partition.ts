import { partitionName, type PartitionName } from "../../group/assign.ts";
import { PartitionPosition } from "./partition-position.ts";

/** A partition assigned to a consumer group member, with its processing progress. */
export class AssignedPartition extends PartitionPosition {
  readonly name: PartitionName;
  /** The partition is moving to another member, so no more messages are delivered. */
  isRevoked = false;
  /** The last committed offset, or null for a start position that has yet to be committed. */
  committedOffset: number | null;
  /** Sent with each commit. */
  readonly metadata: string;
  /** Delivered offsets in ascending order. A processed offset is stored as `-offset - 1`. */
  #handed: number[] = [];
  #doneOffset: number;
  #running = 0;

  constructor(topic: string, partition: number, groupId: number, offset: number, metadata: string) {
    super(topic, partition, groupId, offset);
    this.name = partitionName(topic, partition);
    this.committedOffset = offset;
    this.metadata = metadata;
    this.#doneOffset = offset;
  }

  /** All messages before this offset have been processed. */
  get doneOffset(): number {
    return this.#doneOffset;
  }

  /** The application is processing a message from this partition. */
  get isBusy(): boolean {
    return this.#running > 0;
  }

  /** Records that a message is or will be delivered. `doneOffset` cannot pass it until it is processed. */
  hand(offset: number): void {
    this.#handed.push(offset);
  }

  begin(): void {
    this.#running++;
  }

  finish(offset: number): void {
    this.#running--;
    const handed = this.#handed;
    if (handed.length === 1 && handed[0] === offset) {
      handed.pop();
      this.#doneOffset = offset + 1;
      return;
    }
    const at = handed.indexOf(offset);
    if (at >= 0) {
      handed[at] = -offset - 1;
    }
    let count = 0;
    while (count < handed.length && (handed[count] as number) < 0) {
      this.#doneOffset = -(handed[count] as number);
      count++;
    }
    handed.splice(0, count);
  }

  /** Called when a loop that held the messages before `end` exits. Unprocessed messages are redelivered. */
  takeBack(end: number): void {
    this.#running = 0;
    if (this.offset === end && this.#doneOffset < end) {
      this.seek(this.#doneOffset);
    }
  }

  override seek(offset: number): void {
    super.seek(offset);
    this.#handed = [];
    this.#doneOffset = offset;
  }
}
