import { VirtualClock } from "@dt/fiber";
import { expect, test, vi } from "vitest";
import { HandDriven } from "../../core/hand-driven.test.kit.ts";
import { InputKind } from "../../core/input.ts";
import { MemoryLog } from "../../log/memory-log.ts";
import { MemorySnapshotStore } from "../../log/memory-snapshot-store.ts";
import { resolveGroupOptions } from "../group-options.ts";
import { SILENT_LOGGER } from "../logger.ts";
import { EnvelopeSource } from "./envelope.ts";
import { buildSnapshot } from "./snapshot-build.ts";
import { SnapshotCatalog } from "./snapshot-catalog.ts";
import { SnapshotInstaller } from "./snapshot-installer.ts";
import { SnapshotSlots } from "./snapshot-slots.ts";

const BASE = { term: 1, chain: 0, membership: Buffer.alloc(0), membershipIndex: 0 };

function emptyState(): EnvelopeSource {
  return new EnvelopeSource(Buffer.alloc(0), { next: () => null, close: () => {} });
}

/** With snapshots at 10 and 20; each restore waits for its gate. */
async function started() {
  const clock = new VirtualClock();
  const settle = async (): Promise<void> => {
    for (let i = 0; i < 50; i++) {
      clock.advance(1);
      await Promise.resolve();
    }
  };
  const catalog = new SnapshotCatalog(new MemorySnapshotStore(), 1, SILENT_LOGGER);
  await catalog.open();
  for (const index of [10, 20]) {
    const meta = { id: `s${index}`, index, timestampMs: 0, ...BASE };
    const built = buildSnapshot(catalog.store, meta, emptyState, {
      clock,
      isWanted: () => true,
      appliedBytes: () => 0,
      mayEnd: () => Promise.resolve(),
    });
    await settle();
    catalog.add((await built)!);
  }
  const gates: (() => void)[] = [];
  const restored: number[] = [];
  const sent: unknown[] = [];
  const { core } = new HandDriven();
  const applies = {
    appliedIndex: 0,
    isSuspended: false,
    beforeNextEntry: null,
    appliedTerm: 0,
    appliedChain: 0,
    appliedBytes: 0,
    appliedEntries: 0,
    timestampMs: 0,
    level: 0,
    restored: ({ index }: { readonly index: number }): void => {
      restored.push(index);
      applies.appliedIndex = index;
    },
  };
  const installer = new SnapshotInstaller({
    groupId: 1,
    core,
    log: new MemoryLog({ defer: (task) => clock.defer(task) }),
    applies,
    takeState: null,
    target: {
      restoreState: async (chunks) => {
        for await (const _ of chunks) {
          // Discard the data.
        }
        await new Promise<void>((resolve) => gates.push(resolve));
      },
      restoreSessions: () => {},
      checkSessions: () => {},
    },
    firstRetainedIndex: () => Infinity,
    stateMachine: {},
    inspector: { ask: () => null, postponeElections: () => Promise.resolve() },
    sessions: { encode: () => Buffer.alloc(0) },
    catalog,
    slots: new SnapshotSlots(),
    options: resolveGroupOptions({}),
    clock,
    logger: SILENT_LOGGER,
    send: (message) => sent.push(message) > 0,
    onInput: () => {},
    onRestored: () => {},
    onFailed: (error) => {
      throw error;
    },
  });
  /** Installs the snapshot in the core, whose log then continues after it. */
  const install = (index: number, sequence: number): void => {
    core.step({ kind: InputKind.snapshotReceived, base: { index, ...BASE } }, 0, 0);
    const base = core.take().snapshots?.install ?? null;
    expect(base?.index).toBe(index);
    installer.install(base!, sequence);
  };
  return { installer, install, gates, restored, settle, core, sent };
}

test("a snapshot that becomes durable during another restore is restored next", async () => {
  const { installer, install, gates, restored, settle } = await started();
  install(10, 1);
  installer.onPersisted(1);
  await settle();
  install(20, 2);
  installer.onPersisted(2);
  gates.shift()?.();
  await settle();
  gates.shift()?.();
  await settle();
  expect(restored).toEqual([10, 20]);
});

test("a snapshot that becomes durable after the group has stopped is not restored", async () => {
  const { installer, install, gates, settle } = await started();
  install(10, 1);
  installer.close();
  installer.onPersisted(1);
  await settle();
  expect(gates).toHaveLength(0);
});

test("a snapshot that is received again during its restore is restored only once", async () => {
  const { installer, install, gates, restored, settle } = await started();
  install(10, 1);
  installer.onPersisted(1);
  await settle();
  install(10, 0);
  gates.shift()?.();
  await settle();
  expect(restored).toEqual([10]);
  expect(gates).toHaveLength(0);
});

test("asks for no snapshot between a restore and the turn that tells the core", async () => {
  const { installer, install, gates, restored, settle, core, sent } = await started();
  vi.spyOn(core, "leaderId", "get").mockReturnValue(2);
  install(10, 0);
  await settle();
  gates.shift()?.();
  await settle();
  expect([restored, core.isStateMissing]).toEqual([[10], true]);
  installer.askForOne(1000, false);
  expect(sent).toEqual([]);
});
