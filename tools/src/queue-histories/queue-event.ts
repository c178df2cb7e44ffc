import type { JobEvent } from "./job-event.ts";

/** A producer sent a message. Each producer's events are listed in call order. */
export interface SendEvent {
  readonly event: "send";
  readonly producer: string;
  /** Unique within the history. */
  readonly value: string;
  /** Messages with the same key must stay in order. Null if the message has no key. */
  readonly key: string | null;
  /** The message deletes its key. `value` still identifies it, for example through a header. */
  readonly tombstone?: boolean;
  /** `ok`: acknowledged. `failed`: not stored. `unknown`: may be stored, now or later. */
  readonly outcome: "ok" | "failed" | "unknown";
  /** The message's position, if the outcome is `ok`. */
  readonly partition?: string;
  readonly offset?: number;
}

/** A consumer received a message. Each consumer's events are listed in delivery order. */
export interface ReadEvent {
  readonly event: "read";
  readonly consumer: string;
  readonly partition: string;
  readonly offset: number;
  readonly value: string;
  /** The consumer's group, if any. */
  readonly group?: string;
}

/** A consumer called seek, so its next read may be at any offset. Outside a group, it must continue at `offset` if there is one. */
export interface MoveEvent {
  readonly event: "move";
  readonly consumer: string;
  readonly partition: string;
  /** For a group member, the group and the target offset. Other members may resume from that offset. */
  readonly group?: string;
  readonly offset?: number;
}

/** A group assigned a partition to a member. The member may reread messages but must not skip any. */
export interface GiveEvent {
  readonly event: "give";
  readonly consumer: string;
  readonly partition: string;
}

/** Declares a partition as compacted, for the whole history. Its consumers must keep up with the tombstone retention. */
interface CompactEvent {
  readonly event: "compact";
  readonly partition: string;
}

export type QueueEvent = CompactEvent | SendEvent | ReadEvent | MoveEvent | GiveEvent | JobEvent;
