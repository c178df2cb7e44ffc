import { expect, test } from "vitest";
import type { EntryCursor, SnapshotSource, StateMachine } from "../../src/index.ts";
import { simulateStateMachine, type SimulatedService } from "../../testing/index.ts";

/** The sum of all bytes that were written. */
class Sum implements StateMachine<number> {
  value = 0;

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      this.value += entries.buf.readUInt8(entries.start);
      results.push(this.value);
    }
  }

  takeSnapshot(): SnapshotSource {
    let bytes: Buffer | null = Buffer.from(String(this.value));
    return {
      next: () => {
        const all = bytes;
        bytes = null;
        return all;
      },
      close: () => {},
    };
  }

  async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    let text = "";
    for await (const chunk of chunks) {
      text += chunk.toString();
    }
    this.value = Number(text);
  }
}

function serviceOf(create: () => Sum): SimulatedService<Sum> {
  return {
    create,
    command: (random) => ({ payload: Buffer.of(random.int(1, 255)) }),
    state: ({ value }) => value,
  };
}

test("a seed reproduces its run, including crashes and restores", async () => {
  const report = await simulateStateMachine(
    7,
    serviceOf(() => new Sum()),
  );
  expect(Math.min(report.writes, report.crashes, report.restores)).toBeGreaterThan(0);
  expect(
    await simulateStateMachine(
      7,
      serviceOf(() => new Sum()),
    ),
  ).toEqual(report);
});

test("detects a nondeterministic state machine", async () => {
  class Lucky extends Sum {
    override applyBatch(entries: EntryCursor, results: number[]): void {
      super.applyBatch(entries, results);
      this.value += Math.random();
    }
  }
  await expect(
    simulateStateMachine(
      1,
      serviceOf(() => new Lucky()),
    ),
  ).rejects.toMatchObject({
    rule: "results",
  });
});

test("detects an incomplete snapshot", async () => {
  class Forgetful extends Sum {
    override async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
      await super.restoreSnapshot(chunks);
      this.value = 0;
    }
  }
  await expect(
    simulateStateMachine(
      1,
      serviceOf(() => new Forgetful()),
    ),
  ).rejects.toThrow(/^(results|state): /u);
});

test("rethrows a state machine's error unchanged", async () => {
  class Strict extends Sum {
    override applyBatch(entries: EntryCursor, results: number[]): void {
      super.applyBatch(entries, results);
      if (this.value > 1000) {
        throw new RangeError("over 1000");
      }
    }
  }
  const run = simulateStateMachine(
    1,
    serviceOf(() => new Strict()),
  );
  await expect(run).rejects.toThrow(new RangeError("over 1000"));
});
