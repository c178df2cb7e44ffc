import { added, NONE } from "../entry/short-lists.ts";
import type { AdminResponse } from "./membership/config-request.ts";
import type { Message } from "./message.ts";
import type { LogReadRequest, ProposeDrop, ReadDrop, ReadGrant, SnapshotWork } from "./output.ts";
import type { WitnessCall } from "./witness/witness-record.ts";

/**
 * Collects the output of the steps since the last `take`, except what `take` derives from the state. Empty lists
 * are null, so checking them touches no other memory and `take` leaves no new allocation behind.
 */
export class Outbox {
  messages: Message[] | null = null;
  readGrants: ReadGrant[] | null = null;
  readDrops: ReadDrop[] | null = null;
  proposeDrops: ProposeDrop[] | null = null;
  logReads: LogReadRequest[] | null = null;
  witnessCalls: WitnessCall[] | null = null;
  snapshotWork: SnapshotWork | null = null;
  answers: AdminResponse[] | null = null;
  /** Role, term or leader changed. */
  hasRoleChange = false;
  hasLostLeadership = false;
  /** The active configuration changed. */
  hasConfigurationChange = false;
  /** The log's feature level increased. */
  hasLevelChange = false;

  get isEmpty(): boolean {
    return (
      this.messages === null &&
      this.readGrants === null &&
      this.readDrops === null &&
      this.proposeDrops === null &&
      this.logReads === null &&
      this.witnessCalls === null &&
      this.snapshotWork === null &&
      this.answers === null &&
      !this.hasRoleChange &&
      !this.hasLostLeadership &&
      !this.hasConfigurationChange &&
      !this.hasLevelChange
    );
  }

  send(message: Message): void {
    this.messages = added(this.messages, message);
  }

  /** Returns the pending snapshot work, creating it if necessary. */
  snapshots(): SnapshotWork {
    this.snapshotWork ??= { install: null, sends: [], chunks: [], replies: [] };
    return this.snapshotWork;
  }

  takeMessages(): readonly Message[] {
    const { messages } = this;
    this.messages = null;
    return messages ?? NONE;
  }

  takeNewestMessage(): Message | null {
    const newest = this.messages?.pop() ?? null;
    if (this.messages?.length === 0) {
      this.messages = null;
    }
    return newest;
  }

  takeReadGrants(): readonly ReadGrant[] {
    const { readGrants } = this;
    this.readGrants = null;
    return readGrants ?? NONE;
  }

  /** Only a leader sends snapshots. */
  dropSnapshotSends(): void {
    if (this.snapshotWork !== null) {
      this.snapshotWork.sends.length = 0;
    }
  }

  /** Clears the outbox after `take` has returned its lists. */
  reset(): void {
    this.messages = null;
    this.readGrants = null;
    this.readDrops = null;
    this.proposeDrops = null;
    this.logReads = null;
    this.witnessCalls = null;
    this.snapshotWork = null;
    this.answers = null;
    this.hasRoleChange = false;
    this.hasLostLeadership = false;
    this.hasConfigurationChange = false;
    this.hasLevelChange = false;
  }

  clone(): Outbox {
    const copy = new Outbox();
    copy.messages = this.messages?.slice() ?? null;
    copy.readGrants = this.readGrants?.slice() ?? null;
    copy.readDrops = this.readDrops?.slice() ?? null;
    copy.proposeDrops = this.proposeDrops?.slice() ?? null;
    copy.logReads = this.logReads?.slice() ?? null;
    copy.witnessCalls = this.witnessCalls?.slice() ?? null;
    if (this.snapshotWork !== null) {
      const { install, sends, chunks, replies } = this.snapshotWork;
      copy.snapshotWork = {
        install,
        sends: sends.slice(),
        chunks: chunks.slice(),
        replies: replies.slice(),
      };
    }
    copy.answers = this.answers?.slice() ?? null;
    copy.hasRoleChange = this.hasRoleChange;
    copy.hasLostLeadership = this.hasLostLeadership;
    copy.hasConfigurationChange = this.hasConfigurationChange;
    copy.hasLevelChange = this.hasLevelChange;
    return copy;
  }
}
