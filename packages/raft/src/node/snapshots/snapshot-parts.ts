import type { Clock } from "@dt/fiber";
import type { Input } from "../../core/input.ts";
import type { Message } from "../../core/message.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import type { RaftError } from "../../errors.ts";
import type { RaftLog } from "../../log/raft-log.ts";
import type { AppliedPosition } from "../pipeline/apply-stage.ts";
import type { ResolvedGroupOptions } from "../group-options.ts";
import type { Logger } from "../logger.ts";
import type { SnapshotSource, StateMachine } from "../state-machine.ts";
import type { RestoreTarget } from "./restore-snapshot.ts";
import type { SnapshotCatalog } from "./snapshot-catalog.ts";
import type { SnapshotSlots } from "./snapshot-slots.ts";

/** The state machine's position in the log. */
interface Applied {
  readonly appliedIndex: number;
  readonly appliedTerm: number;
  readonly appliedChain: number;
  readonly appliedBytes: number;
  readonly appliedEntries: number;
  readonly timestampMs: number;
  readonly level: number;
  readonly isSuspended: boolean;
  beforeNextEntry: (() => void) | null;
  restored(position: AppliedPosition): void;
}

/** The dependencies of a group's snapshot components. */
export interface SnapshotParts {
  readonly groupId: number;
  readonly core: RaftCore;
  readonly log: RaftLog;
  readonly applies: Applied;
  /** Null if the state machine does not support snapshots. */
  readonly takeState: ((level: number) => SnapshotSource) | null;
  /** Makes the applied state durable. Set for a state machine with a store. If it rejects, the group has stopped. */
  readonly syncState?: (() => Promise<void>) | undefined;
  readonly target: RestoreTarget;
  /** The first index that must be kept regardless of snapshots, or Infinity if there is none. */
  readonly firstRetainedIndex: () => number;
  readonly stateMachine: Pick<
    StateMachine,
    "firstReplayableIndex" | "snapshotPauseMs" | "blockedEntry"
  >;
  readonly inspector: {
    postponeElections(ms: number): Promise<void>;
    ask(
      id: number,
      question: object,
    ): Promise<{ readonly lack?: number | undefined } | null> | null;
  };
  readonly integrity?: { readonly replicableIndex: number };
  readonly sessions: { encode(): Buffer };
  readonly catalog: SnapshotCatalog;
  readonly slots: SnapshotSlots;
  readonly options: ResolvedGroupOptions;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Returns false if the message was dropped immediately. */
  readonly send: (message: Message) => boolean;
  readonly onInput: (input: Input) => void;
  /** The state was restored, so applying can resume. */
  readonly onRestored: () => void;
  readonly onFailed: (error: RaftError) => void;
}
