import { partitionName, type PartitionName } from "../../group/assign.ts";
import { PartitionPosition } from "./partition-position.ts";

/** A partition that a member of a consumer group reads, and how far its messages were dealt with. */
export class AssignedPartition extends PartitionPosition {
  readonly name: PartitionName;
  /** It belongs to somebody else soon: no further messages of it are handed out. */
  isRevoked = false;
  /** As the group knows it; null for a start position that has yet to be committed. */
  committedOffset: number | null;
  /** Sent with each commit. */
  readonly metadata: string;
  /** Offsets of messages that were handed out, ascending; those that were dealt with among them are negative, less one. */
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

  /** Everything before it was dealt with. */
  get doneOffset(): number {
    return this.#doneOffset;
  }

  /** The program is at a message of it. */
  get isBusy(): boolean {
    return this.#running > 0;
  }

  /** The program gets a message, or is going to: those behind it do not count as dealt with before it does. */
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

  /** A loop has ended that had the messages before `end`: those that were not dealt with come again. */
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
