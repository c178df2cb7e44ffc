import { isAsyncFunction } from "node:util/types";
import { serialize } from "node:v8";
import { crc32 } from "node:zlib";
import { encodeJson, is } from "@dt/codec/internal";
import { CHANGES_LEVEL } from "../../entry/level-payload.ts";
import { checker, RaftError } from "../../errors.ts";
import { snapshotPauseOf } from "../../node/objects/object-snapshot.ts";
import { StateCheck } from "../../node/objects/state-check.ts";
import type { ReadBarrierOptions } from "../../node/promises/group-promises.ts";
import { startCounting } from "../../node/promises/handler-writes.ts";
import { MACHINE_BINDINGS, type MachineBinding, type RaftGroup } from "../../node/raft-group.ts";
import type { StateMachine } from "../../node/state-machine.ts";
import { CommandWriter } from "./command-writer.ts";
import { EntryKind, invalid, invalidState, ObjectReplica } from "./object-replica.ts";
import { DECLINED, decodeOutcome, encodeOutcome, type Outcome, resultOf } from "./outcome.ts";
import { reopenCall } from "../../node/sessions/session-call.ts";

/** The argument of `createStateMachine`. */
export interface StateMachineOptions<State, Command, Result> {
  /**
   * The initial state, which is copied. It may contain primitives, plain objects, arrays, maps, sets, dates and typed arrays, but no
   * class instances. The first write logs it. From then on, a later version of it can only add fields, also to nested plain objects.
   * Existing state gets each new field once, so the names of fields must not be random.
   */
  readonly state: State;
  /**
   * Changes the state in place, and returns the result. It runs only on the leader, and the log has its changes. It must be synchronous, and
   * must have no effect outside the state, because it may run several times although one run counts. Commands and results are JSON.
   * `timestampMs` is the leader's time, which never decreases.
   *
   * If it throws, the command fails and changes nothing. `write` rejects with a thrown `ServiceError`, and with DT_RAFT_COMMAND_FAILED for any
   * other error. A command also fails if it stores a value that a snapshot cannot hold, or if it returns a changed copy of the state, as a reducer does.
   *
   * The objects of the state are proxies, which `structuredClone` rejects. Dates and typed arrays are
   * copies, whose changes count. A write that reaches a typed array copies all of it.
   */
  readonly apply: (
    state: State,
    command: Command,
    entry: { readonly timestampMs: number },
  ) => Result;
  /**
   * The retry of a session call runs the handler again, but only the first command is applied. By default, `write` rejects with
   * DT_RAFT_RETRY_CHANGED if the retry's command differs. If true, it resolves with the first result. Set it if commands contain values such as
   * a random salt or the time. Handlers must then respond only with data from that result, and never combine several calls in one command. Default: false.
   */
  readonly allowChangedRetries?: boolean | undefined;
  /** See `StateMachine.replicaCapabilities`. Default: none. */
  readonly replicaCapabilities?: readonly string[] | undefined;
}

/** The result of `createStateMachine`. Pass it to one `addGroup`. */
export interface ReplicatedState<State, Command, Result> extends StateMachine {
  /** A read-only view of this replica's state, which may be stale. It consists of proxies, as in `apply`. Do not keep it, because a snapshot replaces it. */
  readonly state: State;
  /** Replicates a command, and resolves with the result of `apply`. See `RaftGroup.write`. */
  readonly write: (command: Command) => Promise<Result>;
  /** A linearizable read. Changes that `query` makes are undone, and the result has copies of the state's objects. See `RaftGroup.readBarrier`. */
  readonly read: <T>(query: (state: State) => T, options?: ReadBarrierOptions) => Promise<T>;
}

const RULES = {
  state: is.matching(
    "an object, an array or a map",
    (state: unknown) => typeof state === "object" && state !== null,
  ),
  apply: is.matching(
    "a synchronous function",
    (apply: unknown) => typeof apply === "function" && !isAsyncFunction(apply),
  ),
  allowChangedRetries: is.optional(is.boolean),
  replicaCapabilities: is.optional(is.arrayOf(is.string)),
};

/**
 * Creates a state machine in memory, with snapshots and sessions. The log has the changes of each write, so `apply` may differ between versions.
 * A snapshot blocks the event loop while it serializes the state. Throws DT_RAFT_OPTIONS.
 */
export function createStateMachine<State extends object, Command, Result>(
  options: StateMachineOptions<State, Command, Result>,
): ReplicatedState<State, Command, Result> {
  checker.check(options, RULES);
  const {
    state: initial,
    apply,
    allowChangedRetries = false,
    replicaCapabilities = [],
    ...unknown
  } = options;
  checker.reject(Object.keys(unknown).map((name) => `${name}: unknown option`));
  const problem = new StateCheck(initial).step(Infinity);
  if (problem !== null) {
    throw invalidState(problem);
  }
  let opened: RaftGroup<Outcome> | null = null;
  let outvotedIndex = 0;
  const replica = new ObjectReplica<State>(
    serialize(initial),
    apply as ObjectReplica<State>["run"],
    () => opened?.appliedLevel ?? 0,
  );
  const group = (): RaftGroup<Outcome> => {
    if (opened === null) {
      throw invalid("the state machine has no group yet; await addGroup first");
    }
    return opened;
  };
  const machine: ReplicatedState<State, Command, Result> = {
    get state() {
      return replica.log.view;
    },
    async write(command) {
      const bytes = Buffer.from(encodeJson(command, "the command", invalid));
      const mayKeepChanges = group().logLevel < CHANGES_LEVEL;
      const outcome = await group().write(bytes);
      if (!allowChangedRetries && outcome.commandCrc !== crc32(bytes)) {
        reopenCall();
        throw new RaftError({ code: "DT_RAFT_RETRY_CHANGED" });
      }
      return resultOf(outcome, mayKeepChanges) as Result;
    },
    read: async (query, readOptions) =>
      group().readBarrier(() => replica.log.read(query), readOptions),
    replicaCapabilities,
    accepts: (bizType, level) =>
      bizType === EntryKind.command || (bizType <= EntryKind.part && level >= CHANGES_LEVEL),
    applyBatch(entries, results) {
      while (entries.next()) {
        results.push(replica.apply(entries));
      }
    },
    onOutvoted: (index) => void (outvotedIndex = index),
    get outvotedIndex() {
      return outvotedIndex;
    },
    replicaDigest: () => replica.digest(),
    // A later version of `apply` must not run the commands that the log still has.
    firstReplayableIndex: () =>
      replica.commandIndex > 0 && replica.logsChanges && replica.canSave
        ? replica.commandIndex + 1
        : 0,
    get snapshotsAtClose() {
      return outvotedIndex === 0;
    },
    snapshotPauseMs: () => snapshotPauseOf(replica.log.state),
    takeSnapshot: (level) => replica.takeSnapshot(level),
    async restoreSnapshot(chunks) {
      await replica.restoreSnapshot(chunks);
      outvotedIndex = 0;
    },
    // `write` compares the commands, because their entries differ on every run.
    allowChangedRetries: true,
    encodeResult: encodeOutcome,
    decodeResult: decodeOutcome,
    declinedResult: DECLINED,
  };
  const binding: MachineBinding<Outcome> = {
    isBound: false,
    bind(bound) {
      opened = bound;
      return new CommandWriter(bound, replica);
    },
  };
  MACHINE_BINDINGS.set(machine, binding);
  startCounting();
  return machine;
}
