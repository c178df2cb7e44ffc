import { KNOWN_LEVEL, type LevelPayload } from "../../entry/level-payload.ts";
import { RaftError } from "../../errors.ts";
import type { KindChecker } from "./entry-cursor.ts";
import type { SessionStage } from "../sessions/session-stage.ts";
import type { StateMachine } from "../state-machine.ts";

/**
 * Stops a replica before an entry that only another version can apply, because skipping it would
 * make the replica diverge silently. A leader rejects proposals of such entries.
 */
export class KindCheck<R> implements KindChecker {
  readonly #groupId: number;
  readonly #accepts: ((bizType: number, level: number) => boolean) | null;
  readonly #sessions: SessionStage<R> | null;
  /** The software version that raised the feature level. */
  #version = "";

  constructor(
    groupId: number,
    stateMachine: StateMachine<R>,
    sessions: SessionStage<R> | null = null,
  ) {
    this.#groupId = groupId;
    this.#accepts = stateMachine.accepts?.bind(stateMachine) ?? null;
    this.#sessions = sessions;
  }

  onLevel({ level, version }: LevelPayload, _index: number, timestampMs: number): void {
    this.#version = version;
    if (level > KNOWN_LEVEL) {
      const groupId = this.#groupId;
      throw new RaftError({ code: "DT_RAFT_LEVEL", groupId, level, version, nodeIds: [] });
    }
    this.#sessions?.onLevel(level, timestampMs);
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
