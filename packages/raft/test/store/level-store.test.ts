import { expect, test } from "vitest";
import { LevelCounters, under } from "../../examples/level-counters.ts";
import type { EntryCursor } from "../../src/index.ts";
import { simulateStateMachine, type SimulationReport } from "../../testing/index.ts";

function simulate(seed: number, Counters: typeof LevelCounters): Promise<SimulationReport> {
  return simulateStateMachine(seed, {
    open: (directory) => new Counters(directory),
    close: ({ db }) => db.close(),
    command: (random) => ({ payload: Buffer.from(random.pick(["a", "b", "c"])) }),
    state: ({ db }) => db.iterator(under("counter")).all(),
  });
}

test("counters in LevelDB survive crashes, lost commits and restores, and a seed reproduces its run", async () => {
  const report = await simulate(1, LevelCounters);
  expect(report.writes).toBeGreaterThan(100);
  expect(Math.min(report.crashes, report.restores, report.rollbacks ?? 0)).toBeGreaterThan(0);
  expect(await simulate(1, LevelCounters)).toEqual(report);
});

class WritesEarly extends LevelCounters {
  override async applyBatch(entries: EntryCursor, results: number[]): Promise<void> {
    await super.applyBatch(entries, results);
    for (const [key, value] of this.uncommitted) {
      await this.db.put(key, value);
    }
  }
}

class ForgetsWrites extends LevelCounters {
  override applyBatch(entries: EntryCursor, results: number[]): Promise<void> {
    this.uncommitted.clear();
    return super.applyBatch(entries, results);
  }
}

class ReadsLate extends LevelCounters {
  override async *streamSnapshot(): AsyncGenerator<Buffer> {
    yield Buffer.from("[]");
    yield* super.streamSnapshot();
  }
}

class DeletesRecords extends LevelCounters {
  override async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    await this.db.clear();
    await super.restoreSnapshot(chunks);
  }
}

test.each([
  ["writes outside the transaction", WritesEarly],
  ["expects one call of applyBatch per transaction", ForgetsWrites],
  ["takes its view after the first chunk", ReadsLate],
  ["deletes the group's records in a restore", DeletesRecords],
])("the simulator detects a store that %s", async (_name, Counters) => {
  const search = async (): Promise<void> => {
    for (let seed = 1; seed <= 10; seed++) {
      await simulate(seed, Counters);
    }
  };
  await expect(search()).rejects.toThrow(/^(results|state|store): /u);
});
