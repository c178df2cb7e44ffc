import { buffer } from "node:stream/consumers";
import { isAsyncFunction } from "node:util/types";
import { serialize } from "node:v8";
import { crc32 } from "node:zlib";
import { decodeJson, encodeJson, is } from "@dt/codec/internal";
import { checker, RaftError } from "../../errors.ts";
import type { ReadBarrierOptions } from "../../node/promises/group-promises.ts";
import { GROUP_OF_MACHINE, type RaftGroup } from "../../node/raft-group.ts";
import type { StateMachine } from "../../node/state-machine.ts";
import { snapshotOf, snapshotPauseOf } from "../../node/objects/object-snapshot.ts";
import {
  comparedPart,
  decodeOutcome,
  encodeOutcome,
  type Outcome,
  outcomeOfThrown,
  resultOf,
} from "./outcome.ts";
import { restoreValue } from "../../node/objects/restore-value.ts";
import { StateCheck } from "../../node/objects/state-check.ts";
import { startCounting } from "../../node/promises/handler-writes.ts";

const SNAPSHOT_FORMAT = 1;

/** The argument of `createStateMachine`. */
export interface StateMachineOptions<State, Command, Result> {
  /**
   * The initial state, which is copied. It may contain primitives, plain objects, arrays, maps, sets, dates and typed arrays, but no
   * class instances. It must be the same on all nodes. A later version may only add top-level fields, which a restored state then gets too.
   */
  readonly state: State;
  /**
   * Changes the state in place, and returns the result. It runs on every replica and again after a restart, so it must be synchronous and
   * deterministic. Commands and results are JSON. `timestampMs` is the leader's time.
   *
   * If it throws, only this command fails, and the group continues. Changes before the throw remain on all replicas, so check first.
   * `write` rejects with a thrown `ServiceError`, and with DT_RAFT_COMMAND_FAILED for any other error.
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
  /** This replica's state, which may be stale. Do not change it or keep it, because a snapshot replaces it. */
  readonly state: State;
  /** Replicates a command, and resolves with the result of `apply`. See `RaftGroup.write`. */
  readonly write: (command: Command) => Promise<Result>;
  /** A linearizable read. `query` must not change the state. See `RaftGroup.readBarrier`. */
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

function invalid(problem: string): RaftError {
  return new RaftError({ code: "DT_RAFT_OPTIONS", problems: [problem] });
}

function invalidState(problem: string): RaftError {
  return invalid(`the state cannot be saved: ${problem}`);
}

/**
 * Creates a state machine in memory, with snapshots and sessions. Replicas compare their results every ten seconds. One that differs
 * from the majority logs an error, gives up its leadership and rejects linearizable reads.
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
  const initialBytes = serialize(initial);
  let state = restoreValue(initialBytes) as State;
  /** The initial fields of every version that this state has passed through. */
  let fields = Object.keys(state);
  let outvotedIndex = 0;
  let checksum = 0;
  const group = (): RaftGroup<Outcome> => {
    const opened = GROUP_OF_MACHINE.get(machine);
    if (!opened) {
      throw invalid("the state machine has no group yet; await addGroup first");
    }
    return opened as RaftGroup<Outcome>;
  };
  const machine: ReplicatedState<State, Command, Result> = {
    get state() {
      return state;
    },
    async write(command) {
      const bytes = Buffer.from(encodeJson(command, "the command", invalid));
      const outcome = await group().write(bytes);
      if (!allowChangedRetries && outcome.commandCrc !== crc32(bytes)) {
        throw new RaftError({ code: "DT_RAFT_RETRY_CHANGED" });
      }
      return resultOf(outcome) as Result;
    },
    read: async (query, readOptions) => group().readBarrier(() => query(state), readOptions),
    replicaCapabilities,
    accepts: (bizType) => bizType === 0,
    applyBatch(entries, results) {
      while (entries.next()) {
        const { buf, start, end, timestampMs } = entries;
        const commandCrc = crc32(buf.subarray(start, end));
        let outcome: Outcome;
        try {
          const result = apply(state, decodeJson(buf, start, end) as Command, { timestampMs });
          outcome = { text: encodeJson(result, "the result", TypeError), commandCrc };
        } catch (error) {
          outcome = outcomeOfThrown(error, commandCrc);
        }
        checksum = crc32(`${comparedPart(outcome)}\n`, checksum);
        results.push(outcome);
      }
    },
    onOutvoted: (index) => void (outvotedIndex = index),
    get outvotedIndex() {
      return outvotedIndex;
    },
    replicaDigest: () => String(checksum),
    snapshotPauseMs: () => snapshotPauseOf(state),
    takeSnapshot: () =>
      snapshotOf(state, () => serialize([SNAPSHOT_FORMAT, checksum, state, fields]), invalidState),
    async restoreSnapshot(chunks) {
      const saved = restoreValue(await buffer(chunks));
      if (!Array.isArray(saved) || saved[0] !== SNAPSHOT_FORMAT) {
        throw invalid("the snapshot belongs to another state machine, or to a later version of dt");
      }
      [, checksum, state, fields] = saved as [number, number, State, string[]];
      const known = new Set(fields);
      for (const [name, value] of Object.entries(restoreValue(initialBytes) as State)) {
        if (!known.has(name)) {
          fields.push(name);
          Reflect.set(state, name, Object.hasOwn(state, name) ? Reflect.get(state, name) : value);
        }
      }
      outvotedIndex = 0;
    },
    encodeResult: encodeOutcome,
    decodeResult: decodeOutcome,
  };
  GROUP_OF_MACHINE.set(machine, null);
  startCounting();
  return machine;
}
