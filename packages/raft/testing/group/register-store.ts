import { isDeepStrictEqual } from "node:util";
import type { AsyncStateMachine } from "../../src/node/state-machine.ts";
import type { StoreRecords } from "../../src/node/store/state-store.ts";
import {
  decodePosition,
  decodeSession,
  POSITION_KEY,
  RESTORING_KEY,
  SESSION_PREFIX,
} from "../../src/node/store/store-records.ts";
import { ensure } from "../sim/runtime/sim-failure.ts";
import type { SimRandom } from "../sim/runtime/sim-random.ts";
import type { RegisterGroupMachine } from "./register-group-machine.ts";

interface Version {
  readonly state: Buffer;
  readonly records: ReadonlyMap<string, Buffer>;
}

const EMPTY: Version = { state: Buffer.alloc(0), records: new Map() };

/** Returns `records` with `changes` applied. */
export function withChanges(
  records: ReadonlyMap<string, Buffer>,
  changes: StoreRecords,
): Map<string, Buffer> {
  const all = [...new Map([...records, ...changes])];
  return new Map(all.filter((record): record is [string, Buffer] => record[1] !== null));
}

/** The slow database of one member's registers. It guarantees no more than `StateStore` requires. */
export class RegisterStore {
  readonly #random: SimRandom;
  readonly #electionMs: number;
  /** The decoded records by index, shared by all members. */
  readonly #known: Map<number, unknown>;
  /** The synced version, and all later ones. */
  #versions = [EMPTY];

  constructor(random: SimRandom, electionMs: number, known: Map<number, unknown>) {
    this.#random = random;
    this.#electionMs = electionMs;
    this.#known = known;
  }

  get #latest(): Version {
    return this.#versions.at(-1) ?? EMPTY;
  }

  /** Loses any number of unsynced commits. Those that remain can still be lost in the next crash. */
  crash(): void {
    this.#versions.length = this.#random.int(1, this.#versions.length);
  }

  /** The member's log was deleted. Sometimes a complete store is left behind. */
  remove(): void {
    const isComplete = this.#versions.every(({ records }) => !records.has(RESTORING_KEY));
    if (!isComplete || this.#random.chance(0.5)) {
      this.#versions = [EMPTY];
    }
  }

  /** Returns the state machine of a new process. */
  open(
    registers: RegisterGroupMachine,
    sleep: (ms: number) => Promise<void>,
  ): AsyncStateMachine<number> {
    const random = this.#random;
    const wait = (share: number): Promise<void> =>
      sleep(random.between(0, this.#electionMs * (random.chance(0.01) ? 1 : share)));
    let isBusy = false;
    const call = async (share: number, work: () => void): Promise<void> => {
      ensure(!isBusy, "store", "two calls overlap");
      isBusy = true;
      await wait(share);
      work();
      isBusy = false;
    };
    const write = (state: Buffer): void => {
      registers.load(state);
      this.#versions.push({ ...this.#latest, state });
    };
    registers.load(this.#latest.state);
    return {
      appliesAsync: true,
      store: {
        load: () => this.#latest.records,
        commit: (changes) => call(0.02, () => this.#commit(registers.save(), changes)),
        sync: () => call(0.2, () => void (this.#versions = [this.#latest])),
      },
      applyBatch: (entries, results) => {
        // A read during the batch would find nothing.
        const state = registers.save();
        registers.values.clear();
        return call(0.01, () => {
          registers.load(state);
          registers.applyBatch(entries, results);
        });
      },
      async *streamSnapshot() {
        await wait(0.05);
        const state = registers.save();
        yield state.subarray(0, 8);
        await wait(0.3);
        yield state.subarray(8);
      },
      restoreSnapshot: async (chunks) => {
        await call(0.1, () => write(EMPTY.state));
        const parts: Buffer[] = [];
        for await (const chunk of chunks) {
          parts.push(chunk);
        }
        await call(0.5, () => write(Buffer.concat(parts)));
        registers.restores++;
      },
      encodeResult: (id) => registers.encodeResult(id),
      decodeResult: (bytes) => registers.decodeResult(bytes),
    };
  }

  /** Also checks that all members store the same sessions, clock, members and feature level for an index. */
  #commit(state: Buffer, changes: StoreRecords): void {
    const records = withChanges(this.#latest.records, changes);
    this.#versions.push({ state, records });
    const value = changes.get(POSITION_KEY) ?? null;
    if (value !== null) {
      const { timestampMs: _, ...position } = decodePosition(value);
      const sessions = [...records]
        .filter(([key]) => key.startsWith(SESSION_PREFIX))
        .map(([key, bytes]) => decodeSession(key, bytes))
        .toSorted((a, b) => a.rank - b.rank)
        .map(({ rank: _rank, ...session }) => session);
      const stored = { position, sessions };
      const isSame = isDeepStrictEqual(this.#known.get(position.index) ?? stored, stored);
      ensure(isSame, "store", `the records at index ${position.index} differ from earlier ones`);
      this.#known.set(position.index, stored);
    }
  }
}
