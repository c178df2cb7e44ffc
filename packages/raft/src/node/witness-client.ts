import { type Input, InputKind } from "../core/input.ts";
import { FIRST_INCARNATION } from "../core/log/log-state.ts";
import type { RaftCore } from "../core/raft-core.ts";
import {
  FORCED_INDEX,
  type StoreRun,
  type WitnessCall,
  type WitnessState,
} from "../core/witness/witness-record.ts";
import { NO_RUN } from "../core/witness/witnessing.ts";
import type { WitnessKey, WitnessStore } from "../log/witness-store.ts";
import { historyTerm } from "../core/history.ts";
import type { WitnessFault } from "./group-status.ts";
import type { BaseGroupConfig, GroupDeps } from "./group-config.ts";

type Config = Pick<BaseGroupConfig<never>, "groupId" | "incarnation" | "witness" | "options">;

/** Sends the core's requests to the witness store. Every request gets a response, at the latest on timeout. */
export class WitnessClient {
  readonly #config: Config;
  readonly #deps: GroupDeps;
  readonly #onInput: (input: Input) => void;
  /** The last fault, so that it is logged only once. */
  #fault: Exclude<WitnessFault, "behind"> = "";
  /** The last state that the store returned. */
  #seen: WitnessState | null = null;

  constructor(config: Config, deps: GroupDeps, onInput: (input: Input) => void) {
    this.#config = config;
    this.#deps = deps;
    this.#onInput = onInput;
  }

  call(call: WitnessCall): void {
    const { clock } = this.#deps;
    const { witness, number } = call;
    let isSettled = false;
    const settle = (state: WitnessState | null, isSwapped: boolean): void => {
      if (!isSettled) {
        isSettled = true;
        clock.clearTimer(timer);
        this.#onInput({ kind: InputKind.witness, answer: { witness, number, state, isSwapped } });
      }
    };
    const timer = clock.setTimer(clock.nowMs() + this.#config.options.electionTimeoutMinMs, () => {
      this.#note(witness, "silent", null);
      settle(null, false);
    });
    this.#ask(call).then(
      ({ state, isSwapped }) => {
        this.#seen = state;
        this.#note(witness, state === null ? "absent" : "", null);
        settle(state, isSwapped);
      },
      (error: unknown) => {
        this.#note(witness, "silent", error);
        settle(null, false);
      },
    );
  }

  /** Returns why the witness does not vote for this node. */
  faultFor(core: RaftCore): WitnessFault {
    const isBehind = this.#seen !== null && core.isRefusedBy(this.#seen.record);
    return this.#fault === "" && isBehind ? "behind" : this.#fault;
  }

  /**
   * Overwrites the witness record to name `self` as the leader, in the first term of a new
   * history. A degraded leader may have acknowledged entries that `self` lacks.
   */
  async force(
    witness: number,
    term: number,
    self: StoreRun | undefined,
    timeMs: number,
  ): Promise<void> {
    const store = this.#store();
    const witnessKey = this.#keyOf(witness);
    for (;;) {
      let state = await store.read(witnessKey);
      if (state === null) {
        await store.create(witnessKey);
        state = await store.read(witnessKey);
      }
      if (state === null) {
        throw new Error(`failed to create the record of witness ${witness}`);
      }
      const { isSwapped } = await store.swap(witnessKey, state.version, {
        term: historyTerm(Math.max(term, state.record.term), timeMs),
        leader: self ?? NO_RUN,
        index: FORCED_INDEX,
      });
      if (isSwapped) {
        return;
      }
    }
  }

  async #ask({
    witness,
    swap,
  }: WitnessCall): Promise<{ state: WitnessState | null; isSwapped: boolean }> {
    const store = this.#store();
    const witnessKey = this.#keyOf(witness);
    return swap === null
      ? { state: await store.read(witnessKey), isSwapped: false }
      : store.swap(witnessKey, swap.version, swap.record);
  }

  #store(): WitnessStore {
    const store = this.#config.witness?.store ?? null;
    if (store === null) {
      throw new Error("the group was added without a witness store");
    }
    return store;
  }

  #keyOf(witness: number): WitnessKey {
    const { groupId, incarnation = FIRST_INCARNATION } = this.#config;
    return { groupId, incarnation, witness };
  }

  #note(witness: number, fault: Exclude<WitnessFault, "behind">, err: unknown): void {
    const { groupId } = this.#config;
    if (fault !== "" && fault !== this.#fault) {
      this.#deps.logger.warn({ groupId, witness, fault, err }, "witness is unavailable");
    }
    this.#fault = fault;
  }
}
