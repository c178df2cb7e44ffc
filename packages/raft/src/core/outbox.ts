import type { AdminResponse } from "./membership/config-request.ts";
import type { Message } from "./message.ts";
import type { LogReadRequest, ProposeDrop, ReadDrop, ReadGrant, SnapshotWork } from "./output.ts";
import type { WitnessCall } from "./witness/witness-record.ts";

/**
 * What the steps since the last `take` produced, apart from what `take` derives from the state. A list is null while it is
 * empty: to see that takes no look at other memory, and nothing new stays behind after a `take`.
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
  /** Another configuration is active. */
  hasConfigurationChange = false;
  /** The log is at a higher level. */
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
    if (this.messages === null) {
      this.messages = [message];
    } else {
      this.messages.push(message);
    }
  }

  /** What snapshots need, to be added to. */
  snapshots(): SnapshotWork {
    this.snapshotWork ??= { install: null, sends: [], chunks: [], replies: [] };
    return this.snapshotWork;
  }

  takeMessages(): readonly Message[] {
    const { messages } = this;
    this.messages = null;
    return messages ?? [];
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
    return readGrants ?? [];
  }

  /** Who does not lead sends no snapshot. */
  dropSnapshotSends(): void {
    if (this.snapshotWork !== null) {
      this.snapshotWork.sends.length = 0;
    }
  }

  /** Starts over: the lists were handed out. */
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
