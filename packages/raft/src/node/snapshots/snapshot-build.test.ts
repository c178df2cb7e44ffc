import { NodeClock } from "@dt/fiber";
import { expect, test } from "vitest";
import { MemorySnapshotStore } from "../../log/memory-snapshot-store.ts";
import { EnvelopeSource } from "./envelope.ts";
import { buildSnapshot } from "./snapshot-build.ts";

const STATE_BYTES = 32 << 20;
const META = {
  id: "a",
  index: 1,
  term: 1,
  chain: 0,
  timestampMs: 0,
  membership: Buffer.alloc(0),
  membershipIndex: 0,
};

interface Built {
  /** Bytes applied during the build. */
  readonly appliedBytes: number;
  readonly urgentWrites: number;
  /** The most bytes that the state machine produced without yielding. */
  readonly mostBytes: number;
}

/** Builds a snapshot of a group that applies `turnBytes` per turn. */
async function build(turnBytes: number, isAwaited = false): Promise<Built> {
  const built = { appliedBytes: 0, urgentWrites: 0, mostBytes: 0 };
  let [leftBytes, bytesInARow] = [STATE_BYTES, 0];
  const state = {
    next(bytes: number): Buffer | null {
      leftBytes -= bytes;
      bytesInARow += bytes;
      built.mostBytes = Math.max(built.mostBytes, bytesInARow);
      return leftBytes < 0 ? null : Buffer.alloc(bytes);
    },
    close: () => {},
  };
  const clock = new NodeClock();
  const defer = clock.defer.bind(clock);
  clock.defer = (task) => {
    built.appliedBytes += turnBytes;
    bytesInARow = 0;
    defer(task);
  };
  const store = new MemorySnapshotStore();
  await store.open();
  const create = store.create.bind(store);
  store.create = async (meta) => {
    const writer = await create(meta);
    const write = writer.write.bind(writer);
    writer.write = (chunk, isUrgent) => {
      built.urgentWrites += Number(isUrgent);
      return write(chunk);
    };
    return writer;
  };
  const meta = await buildSnapshot(store, META, () => new EnvelopeSource(Buffer.alloc(0), state), {
    clock,
    isAwaited,
    isWanted: () => true,
    appliedBytes: () => 1e9 + built.appliedBytes,
    mayEnd: () => Promise.resolve(),
  });
  expect(meta?.byteLength).toBeGreaterThan(STATE_BYTES);
  return built;
}

test("under light load, a snapshot is built in small steps and is never urgent", async () => {
  expect(await build(4 << 10)).toMatchObject({ urgentWrites: 0, mostBytes: 64 << 10 });
});

test("under heavy load, a snapshot completes before writes replace much of the state", async () => {
  const { appliedBytes, urgentWrites, mostBytes } = await build(200 << 10);
  expect(appliedBytes).toBeLessThan(STATE_BYTES / 5);
  expect(urgentWrites).toBeGreaterThan(0);
  expect(mostBytes).toBeLessThanOrEqual(2 << 20);
});

test("an awaited snapshot is not throttled, and is still built in small steps", async () => {
  const { urgentWrites, mostBytes } = await build(0, true);
  expect(urgentWrites).toBeGreaterThanOrEqual(STATE_BYTES / mostBytes);
  expect(mostBytes).toBe(64 << 10);
});
