import { isDeepStrictEqual } from "node:util";
import { deserialize, serialize } from "node:v8";
import { withoutViews } from "../../src/node/drafts/without-views.ts";
import type { EntryCursor } from "../../src/node/pipeline/entry-cursor.ts";
import { asAsync, type AsyncStateMachine } from "../../src/node/state-machine.ts";
import { ensure } from "../sim/runtime/sim-failure.ts";

/** Returns a deep copy for later comparison. */
export function copyOf(value: unknown): unknown {
  return deserialize(serialize(withoutViews(value)));
}

/** The results of a group by index. Every member must produce the same ones, also after a restart. */
export class ResultRegistry {
  readonly #results = new Map<number, unknown>();
  /** The number of snapshots restored. */
  restores = 0;

  /** Compares all future results of `machine` with the known ones. */
  watch<R>(nodeId: number, machine: Omit<AsyncStateMachine<R>, "appliesAsync">): void {
    const applyBatch = machine.applyBatch.bind(machine);
    machine.applyBatch = (entries, results) => {
      const before = results.length;
      const indexes = recordIndexes(entries);
      const compare = (): void => {
        Reflect.deleteProperty(entries, "next");
        // The last entry has no result yet if it continues in a later turn.
        const done = indexes.slice(0, results.length - before);
        done.forEach((index, i) => this.#compare(nodeId, index, results[before + i]));
      };
      const work = applyBatch(entries, results);
      return asAsync(machine) === null ? compare() : Promise.resolve(work).then(compare);
    };
    const restore = machine.restoreSnapshot?.bind(machine);
    if (restore !== undefined) {
      machine.restoreSnapshot = async (chunks, level) => {
        await restore(chunks, level);
        this.restores++;
      };
    }
  }

  #compare(nodeId: number, index: number, result: unknown): void {
    const copy = copyOf(result);
    const known = this.#results.get(index);
    const isFirst = !this.#results.has(index);
    this.#results.set(index, isFirst ? copy : known);
    ensure(
      isFirst || isDeepStrictEqual(known, copy),
      "results",
      `node ${nodeId} returned a result for entry ${index} that differs from an earlier one`,
    );
  }
}

/** Overrides `next` to collect the indexes that the cursor visits. */
function recordIndexes(entries: EntryCursor): number[] {
  const indexes: number[] = [];
  const next = entries.next.bind(entries);
  entries.next = () => {
    const isThere = next();
    if (isThere) {
      indexes.push(entries.index);
    }
    return isThere;
  };
  return indexes;
}
