import type { EntryBatch } from "../../entry/entry-batch.ts";
import { startsHistory } from "../../core/history.ts";
import { recordTimestamp } from "../../entry/record.ts";
import { KNOWN_LEVEL, NEW_HISTORY_LEVEL, type LevelPayload } from "../../entry/level-payload.ts";
import { RaftError } from "../../errors.ts";
import type { KindChecker } from "./entry-cursor.ts";
import type { SessionStage } from "../sessions/session-stage.ts";
import type { StateMachine } from "../state-machine.ts";

/**
 * Stops a replica before an entry that only another version can apply, because skipping it would
 * make the replica diverge silently. A leader rejects proposals of such entries. Also tells the state machine
 * where a new history starts.
 */
export class KindCheck<R> implements KindChecker {
  readonly #groupId: number;
  readonly #accepts: ((bizType: number, level: number) => boolean) | null;
  readonly #sessions: SessionStage<R> | null;
  /** The software version that raised the feature level. */
  #version = "";
  readonly #stateMachine: StateMachine<R>;
  /** The term of the current batch while the feature level is too low to act on a new history, and otherwise 0. */
  #unreportedTerm = 0;

  constructor(
    groupId: number,
    stateMachine: StateMachine<R>,
    sessions: SessionStage<R> | null = null,
  ) {
    this.#groupId = groupId;
    this.#accepts = stateMachine.accepts?.bind(stateMachine) ?? null;
    this.#sessions = sessions;
    this.#stateMachine = stateMachine;
  }

  /** Call it before a batch is applied. `previousTerm` and `level` are those of the entry before it. */
  onBatch(
    { firstIndex: index, term, bytes }: EntryBatch,
    previousTerm: number,
    level: number,
  ): void {
    this.#unreportedTerm = level < NEW_HISTORY_LEVEL ? term : 0;
    if (startsHistory(previousTerm, term)) {
      const timestampMs = recordTimestamp(bytes, 0);
      this.#stateMachine.startHistory?.({ index, term, timestampMs, level, isLate: false });
    }
  }

  onLevel({ level, version }: LevelPayload, index: number, timestampMs: number): void {
    this.#version = version;
    if (level > KNOWN_LEVEL) {
      const groupId = this.#groupId;
      throw new RaftError({ code: "DT_RAFT_LEVEL", groupId, level, version, nodeIds: [] });
    }
    this.#sessions?.onLevel(level, timestampMs);
    const term = this.#unreportedTerm;
    if (level >= NEW_HISTORY_LEVEL && startsHistory(0, term)) {
      this.#unreportedTerm = 0;
      this.#stateMachine.startHistory?.({ index, term, timestampMs, level, isLate: true });
    }
  }

  onKind(bizType: number, level: number, index: number): void {
    const rejection = this.reject(bizType, level, index);
    if (rejection !== null) {
      throw rejection;
    }
  }

  onUnknownType(type: number, index: number): never {
    throw this.#unknown(`record type ${type}`, KNOWN_LEVEL, index);
  }

  /** Returns an error if the state machine does not accept this bizType, or null. `index` is 0 for a proposal. */
  reject(bizType: number, level: number, index: number): RaftError | null {
    return level === 0 || this.#accepts === null || this.#accepts(bizType, level)
      ? null
      : this.#unknown(`bizType ${bizType}`, level, index);
  }

  #unknown(kind: string, level: number, index: number): RaftError {
    const groupId = this.#groupId;
    const version = this.#version;
    return new RaftError({ code: "DT_RAFT_ENTRY_UNKNOWN", groupId, index, kind, level, version });
  }
}
