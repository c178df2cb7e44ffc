import type { Clock, Dispatcher } from "@dt/fiber";
import type { NodeId } from "../core/message.ts";
import type { StoreRun } from "../core/witness/witness-record.ts";
import type { Member } from "../entry/config-payload.ts";
import type { RaftError } from "../errors.ts";
import type { RaftLog } from "../log/raft-log.ts";
import type { SnapshotStore } from "../log/snapshot-store.ts";
import type { WitnessStore } from "../log/witness-store.ts";
import type { GroupHooks } from "./group-hooks.ts";
import type { GroupMeter } from "./scheduler/group-meter.ts";
import type { ResolvedGroupOptions } from "./group-options.ts";
import type { Logger } from "./logger.ts";
import type { NodeMemory } from "./node-memory.ts";
import type { SnapshotSlots } from "./snapshots/snapshot-slots.ts";
import type { Ticker } from "./scheduler/ticker.ts";
import type { QuiescentGroups } from "./quiesce/quiescent-groups.ts";
import type { StateMachine } from "./state-machine.ts";
import type { RaftTransport } from "./transport.ts";

export type { Member } from "../entry/config-payload.ts";

/** The third vote of a group with two replicas, see the README. */
export interface GroupWitness {
  readonly store: WitnessStore;
  /** The witness that the group starts with; counts as long as the log holds no configuration. Default none. */
  readonly nodeId?: NodeId | undefined;
}

/** The members of `GroupConfig` that the parts of a group read. */
export interface BaseGroupConfig<R> extends GroupHooks {
  readonly groupId: number;
  /** Which life of its id the group is, the same on every member. Default 1. */
  readonly incarnation?: number | undefined;
  readonly nodeId: NodeId;
  /**
   * The voters that the group starts with; counts as long as the log holds no configuration. Empty for a node
   * that waits to be added by the others.
   */
  readonly members: readonly Member[];
  readonly stateMachine: StateMachine<R>;
  /** Opened and closed by the group. */
  readonly log: RaftLog;
  /** Opened and closed by the group. Without one it takes no snapshots and its log is never cut. */
  readonly snapshots?: SnapshotStore | undefined;
  /** Default: a group without a witness. */
  readonly witness?: GroupWitness | undefined;
  /** Names this start of this node's store to witnesses. */
  readonly storeRun?: StoreRun | undefined;
  /** As in `ServedGroup`. */
  readonly firstLeader?: NodeId | undefined;
  /** As in `ServedGroup`. */
  readonly assumedLevel?: number | undefined;
  readonly options: ResolvedGroupOptions;
  /** Seeds the election timeouts; different on every node. */
  readonly seed: number;
  /** Called once when the group stops by itself, because its log or its state machine failed. */
  readonly onFailed?: ((error: RaftError) => void) | undefined;
  /** Called once when a group that was open is closed, whoever did it. */
  readonly onClosed?: (() => void) | undefined;
}

export interface GroupDeps {
  readonly dispatcher: Dispatcher;
  readonly clock: Clock;
  readonly transport: RaftTransport;
  readonly logger: Logger;
  /** Default: nothing is measured. */
  readonly meter?: GroupMeter | undefined;
  /** Hears what those throw who wait for writes and reads. Default: it stops the group, as a mistake of its own does. */
  readonly onWaiterError?: ((error: unknown) => void) | undefined;
  /** 64 bits that nobody can guess, for the secret of a session; only where this node leads. */
  readonly drawSecret: () => bigint;
  /** Snapshots on their way, over all groups of the host. Default: a group for itself. */
  readonly snapshotSlots?: SnapshotSlots;
  /** What all groups of the node share of its memory. Default: a group for itself. */
  readonly memory?: NodeMemory;
  /** What all groups of the node get their ticks from. Default: a group for itself. */
  readonly ticker?: Ticker;
  /** Where the groups of the node sleep that have nothing to do. Default: they stay awake. */
  readonly sleeping?: QuiescentGroups;
  /** @deprecated Ignored. */
  readonly crowd?: unknown;
  /** @deprecated Ignored. */
  readonly cruising?: unknown;
  /** Aborted when the server closes: ends a repair of the log that is in flight, and closes a log that is too damaged. */
  readonly closing?: AbortSignal;
  /** Called before a damaged log is repaired: the others must be able to ask this node meanwhile. */
  readonly onRepair?: () => Promise<void>;
}
