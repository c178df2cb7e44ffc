// Hot path: per write. Bench: apps/bench service.
import type { RaftError } from "@dt/raft";
import { encodeValue } from "../definition/values.ts";
import { INPUT } from "../errors.ts";
import { DECLINED, EntryKind, type Upgrade } from "../replica/entries.ts";
import { MIGRATION_MS } from "./long-work.ts";
import type { Call, ShardContext } from "./shard-context.ts";

/** The leader logs a checksum this soon after a result. Until then, a replica may hold a wrong result without knowing. */
const CHECK_MS = 20;

/** Proposes the inputs of writes, and the checksums of their results. */
export class InputWriter {
  /** A migration is being tried, and any write would outdate that trial. */
  isPaused = false;
  readonly #context: ShardContext;
  #inFlight = 0;
  #onIdle: (() => void) | null = null;
  #isChecking = false;

  constructor(context: ShardContext) {
    this.#context = context;
  }

  /** Throws DT_SERVICE_INPUT. */
  write(command: number, input: unknown, call: Call): void {
    const { replica, group } = this.#context;
    const text = encodeValue(input, "the schema's output", INPUT);
    const seed = replica.effects === null ? "" : this.#context.drawSeed();
    const payload = replica.inputs.encodeWrite(command, call.caller, text, seed);
    this.#inFlight++;
    group.propose(command, payload, 0, payload.length, {
      succeed: (result) => {
        this.#onEnd();
        this.check();
        if (result === DECLINED) {
          call.fail(this.#context.retry());
        } else {
          call.succeed(result);
        }
      },
      fail: (error) => {
        this.#onEnd();
        call.fail(error);
      },
    });
  }

  /** Tries the migrations of an upgrade, and proposes it if they succeed. Resolves with the result. */
  async migrate(upgrade: Upgrade): Promise<Buffer> {
    const context = this.#context;
    const { replica, group } = context;
    await group.postponeElections(MIGRATION_MS);
    const startMs = context.nowMs();
    this.isPaused = true;
    try {
      if (this.#inFlight > 0) {
        await new Promise<void>((resolve) => (this.#onIdle = resolve));
      }
      await context.confirm();
      const { outcome, bizType, payload } = replica.inputs.tryUpgrade(
        upgrade,
        context.drawSeed(),
        group.timestampMs(),
        group.logLevel,
      );
      if (outcome !== null && outcome.failure !== null) {
        return Buffer.from(outcome.result);
      }
      return await context.propose(bizType, payload);
    } finally {
      this.isPaused = false;
      // The followers may still be running it.
      void group.postponeElections(context.nowMs() - startMs);
    }
  }

  /** Logs checksums until one covers the last result. */
  check(): void {
    if (this.#isChecking || !this.#needsCheck()) {
      return;
    }
    this.#isChecking = true;
    const end = (error?: RaftError): void => {
      this.#isChecking = false;
      // After a rejection, the next write or the next leader starts again.
      if (error === undefined) {
        this.check();
      }
    };
    this.#context.after(CHECK_MS, () => {
      if (this.#needsCheck()) {
        this.#context
          .propose(EntryKind.check, this.#context.replica.inputs.encodeCheck())
          .then(() => end(), end);
      } else {
        end();
      }
    });
  }

  #needsCheck(): boolean {
    const { replica, group } = this.#context;
    const { isChecked, hasEffects, index } = replica.progress;
    const isRight = replica.outvotedIndex === 0;
    return (
      isChecked && !hasEffects && isRight && group.isLeader && replica.inputs.confirmedIndex < index
    );
  }

  #onEnd(): void {
    if (--this.#inFlight === 0 && this.#onIdle !== null) {
      this.#onIdle();
      this.#onIdle = null;
    }
  }
}
