import { mkdirSync, rmSync } from "node:fs";
import { isGeneratorObject } from "node:util/types";
import { Dispatcher, type FiberGen, NodeClock } from "@dt/fiber";
import {
  asAsync,
  type AsyncStateMachine,
  type SnapshotChunks,
  type StateMachine,
} from "../../src/node/state-machine.ts";
import type { StateStore } from "../../src/node/store/state-store.ts";
import { decodePosition, POSITION_KEY, RESTORING_KEY } from "../../src/node/store/store-records.ts";
import { ensure } from "../sim/runtime/sim-failure.ts";
import type { SimRandom } from "../sim/runtime/sim-random.ts";
import { withChanges } from "./register-store.ts";

export interface SimulatedStoreParts<M> {
  readonly directory: string;
  /** The end of the real work in flight, or null. The members share it, so their work ends in a fixed order. */
  readonly io: { pending: Promise<void> | null };
  readonly random: SimRandom;
  readonly open: (directory: string) => M | Promise<M>;
  readonly close: (machine: M) => unknown;
  /** Waits in virtual time, and forever if the process dies. */
  readonly sleep: (ms: number) => Promise<void>;
  /** Whether faults have ended. */
  readonly isCalm: () => boolean;
  /** Crashes the member, which must call `stop`. */
  readonly crash: () => void;
  readonly onError: (error: unknown) => void;
}

/** The contents of a store at its last sync. */
interface Image {
  readonly chunks: readonly Buffer[];
  readonly level: number;
  readonly records: ReadonlyMap<string, Buffer>;
}

const DELAY_MS = 10;
/** Longer than an election timeout. */
const STALL_MS = 1200;
const STALL_CHANCE = 0.001;
const CRASH_CHANCE = 0.001;
const RESTORE_CRASH_CHANCE = 0.3;

/**
 * Runs one member's asynchronous state machine on its real database. Virtual time is paused during each call, so real I/O does
 * not change the order of events. Delays and crashes are injected between the calls and inside restores.
 */
export class SimulatedStore<M extends StateMachine> {
  readonly #parts: SimulatedStoreParts<M>;
  /** Null while no process runs. */
  machine: M | null = null;
  /** Power failures that lost commits. */
  rollbacks = 0;
  /** The records that the store should hold. */
  #records: ReadonlyMap<string, Buffer> = new Map();
  #image: Image | null = null;
  #stream: AsyncGenerator<Buffer> | null = null;

  constructor(parts: SimulatedStoreParts<M>) {
    this.#parts = parts;
  }

  /** Opens the database, sometimes as it was at its last sync, and passes the state machine for the group to `run`. */
  start(run: (machine: AsyncStateMachine) => void): void {
    const { directory, open, random, onError } = this.#parts;
    const image = random.chance(0.5) ? this.#image : null;
    this.#real(async () => {
      const isLost = image !== null && image.records !== this.#records;
      if (isLost) {
        rmSync(directory, { recursive: true });
      }
      mkdirSync(directory, { recursive: true });
      this.machine = await open(directory);
      const machine = asAsync(this.machine);
      ensure(machine !== null, "store", "the state machine does not set appliesAsync");
      if (isLost) {
        await this.#rebuild(machine, image);
      }
      run(this.#wrap(machine));
    }).catch(onError);
  }

  /** Closes the database without committing. After a clean stop, no commit is lost. */
  stop(isClean = false): void {
    if (isClean) {
      this.#image = null;
    }
    const { machine } = this;
    this.machine = null;
    if (machine !== null) {
      this.#real(async () => {
        await this.#stream?.return(undefined);
        await this.#parts.close(machine);
      }).catch(this.#parts.onError);
    }
  }

  #wrap(machine: AsyncStateMachine): AsyncStateMachine {
    const { store } = machine;
    const stream = machine.streamSnapshot?.bind(machine);
    const restore = machine.restoreSnapshot?.bind(machine);
    const wrapped: AsyncStateMachine = {
      appliesAsync: true,
      applyBatch: (entries, results) =>
        this.#call(() => finish(machine.applyBatch(entries, results))),
      ...(store && { store: this.#wrapStore(machine, store) }),
      ...(stream && { streamSnapshot: (level) => this.#slowChunks(() => stream(level)) }),
      ...(restore && {
        restoreSnapshot: (chunks, level) =>
          this.#call(() => restore(this.#crashingChunks(chunks), level)),
      }),
    };
    return new Proxy(wrapped, {
      get(target, name): unknown {
        const value: unknown = Reflect.get(name in target ? target : machine, name);
        return typeof value === "function" ? value.bind(machine) : value;
      },
    });
  }

  #wrapStore(machine: AsyncStateMachine, store: StateStore): StateStore {
    return {
      load: () =>
        this.#call(async () => {
          const found = new Map(await store.load());
          const isSame =
            found.size === this.#records.size &&
            [...found].every(([key, value]) => this.#records.get(key)?.equals(value) === true);
          ensure(isSame, "store", "load did not return the committed records");
          return found;
        }),
      begin: () => this.#call(() => store.begin?.()),
      commit: (changes) =>
        this.#call(async () => {
          await store.commit(changes);
          this.#records = withChanges(this.#records, changes);
        }),
      sync: () =>
        this.#call(async () => {
          await store.sync();
          this.#image = await this.#capture(machine);
        }),
    };
  }

  /** Copies the store through its own interface, because the files of an open database may change at any time. */
  async #capture(machine: AsyncStateMachine): Promise<Image | null> {
    const records = this.#records;
    const position = records.get(POSITION_KEY);
    if (
      position === undefined ||
      records.has(RESTORING_KEY) ||
      machine.streamSnapshot === undefined
    ) {
      return null;
    }
    const { level } = decodePosition(position);
    const chunks: Buffer[] = [];
    for await (const chunk of machine.streamSnapshot(level)) {
      chunks.push(Buffer.from(chunk));
    }
    return { chunks, level, records };
  }

  async #rebuild(machine: AsyncStateMachine, { chunks, level, records }: Image): Promise<void> {
    await machine.store?.load();
    await machine.restoreSnapshot?.(
      iterate(() => chunks),
      level,
    );
    await machine.store?.begin?.();
    await machine.store?.commit(records);
    this.#records = records;
    this.rollbacks++;
  }

  async *#slowChunks(open: () => SnapshotChunks): AsyncGenerator<Buffer> {
    const stream = iterate(open);
    this.#stream = stream;
    try {
      for (;;) {
        const step = await this.#call(() => stream.next(), 5 * DELAY_MS);
        if (step.done === true) {
          return;
        }
        yield step.value;
      }
    } catch (error) {
      // A group only logs a failed snapshot.
      this.#parts.onError(error);
      throw error;
    } finally {
      await this.#real(() => stream.return(undefined));
    }
  }

  async *#crashingChunks(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    let chance = RESTORE_CRASH_CHANCE;
    for await (const chunk of chunks) {
      yield chunk;
      if (this.#strikes(chance)) {
        this.#parts.crash();
        throw new Error("simulated crash");
      }
      chance /= 2;
    }
  }

  /** Never settles if the process dies. */
  async #call<T>(work: () => T | Promise<T>, maxMs = DELAY_MS): Promise<T> {
    const { random, sleep, crash } = this.#parts;
    await sleep(random.between(0, this.#strikes(STALL_CHANCE) ? STALL_MS : maxMs));
    if (this.#strikes(CRASH_CHANCE)) {
      crash();
      await sleep(0);
    }
    try {
      return await this.#real(work);
    } finally {
      await sleep(0);
    }
  }

  #strikes(chance: number): boolean {
    return !this.#parts.isCalm() && this.#parts.random.chance(chance);
  }

  #real<T>(work: () => T | Promise<T>): Promise<T> {
    const { io } = this.#parts;
    const result = Promise.resolve(io.pending).then(work);
    const end = (): void => {
      if (io.pending === pending) {
        io.pending = null;
      }
    };
    const pending = result.then(end, end);
    io.pending = pending;
    return result;
  }
}

async function* iterate(open: () => SnapshotChunks): AsyncGenerator<Buffer> {
  yield* open();
}

/** A fiber runs on the real clock, like the I/O that it waits for. */
async function finish(work: unknown): Promise<void> {
  if (!isGeneratorObject(work)) {
    await work;
    return;
  }
  const dispatcher = new Dispatcher({ clock: new NodeClock() });
  try {
    await dispatcher.group("store").run("applyBatch", () => work as FiberGen<void>);
  } finally {
    await dispatcher.close();
  }
}
