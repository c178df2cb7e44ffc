import { partitionName, type PartitionName } from "../../group/assign.ts";
import { PartitionPosition } from "./partition-position.ts";

/** A partition of a group member, with the offset of its first unprocessed message. */
export interface MemberPosition {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** A partition assigned to a consumer group member, with its processing progress. */
export class AssignedPartition extends PartitionPosition {
  readonly name: PartitionName;
  /** The partition is moving to another member, so no more messages are delivered. */
  isRevoked = false;
  /** The calls of `onAssigned` and `onRevoked` that have not ended. They delay both delivery and release. */
  pendingCallbacks = 0;
  /** All messages before this offset have been processed. */
  doneOffset: number;
  /** The last committed offset, or null for a start position that has yet to be committed. */
  committedOffset: number | null;
  /** The history term of `committedOffset`. */
  committedTerm = 0;
  /** Sent with each commit. */
  readonly metadata: string;

  constructor(topic: string, partition: number, groupId: number, offset: number, metadata: string) {
    super(topic, partition, groupId, offset);
    this.name = partitionName(topic, partition);
    this.committedOffset = offset;
    this.metadata = metadata;
    this.doneOffset = offset;
  }

  progress(): MemberPosition {
    return { topic: this.topic, partition: this.partition, offset: this.doneOffset };
  }

  /** Called when the application holds no more messages of this partition. Unprocessed messages are redelivered. */
  takeBack(): void {
    if (this.doneOffset < this.offset) {
      this.seek(this.doneOffset);
    }
  }

  protected override firstUnprocessed(): number {
    return this.doneOffset;
  }

  override seek(offset: number): void {
    super.seek(offset);
    this.doneOffset = offset;
  }
}
