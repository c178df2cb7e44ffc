import { connect } from "node:net";
import { CommandTable } from "@dt/rpc";
import { describe, expect, onTestFinished, test } from "vitest";
import {
  MemoryLog,
  MemorySnapshotStore,
  RaftServer,
  type LogState,
  type RaftServerConfig,
  type ServedGroup,
  type StateMachine,
} from "../../src/index.ts";
import { freePorts } from "../../testing/free-ports.ts";

const MACHINE: StateMachine<null> = {
  applyBatch: (entries, results) => {
    while (entries.next()) {
      results.push(null);
    }
  },
};

class WatchedLog extends MemoryLog {
  isOpened = false;
  isClosed = false;
  /** `open` waits for this. */
  opening: Promise<void> = Promise.resolve();
  closeError: Error | null = null;

  override async open(): Promise<LogState> {
    this.isOpened = true;
    await this.opening;
    return super.open();
  }

  override async close(): Promise<void> {
    this.isClosed = true;
    await super.close();
    if (this.closeError !== null) {
      throw this.closeError;
    }
  }
}

/** A log whose only entry is corrupt and cannot be repaired. */
class UnrepairableLog extends WatchedLog {
  override async open(): Promise<LogState> {
    const position = { file: "", offset: 0, reason: "" };
    const range = { firstIndex: 1, lastIndex: 1, prevTerm: 0, prevChain: 0, chain: 1 };
    return { ...(await super.open()), damaged: [{ ...range, ...position }] };
  }

  repair(): Promise<LogState> {
    return Promise.reject(new Error("nobody sends anything"));
  }
}

async function serverWith(config: Partial<RaftServerConfig> = {}): Promise<RaftServer> {
  const [port = 0] = await freePorts(1);
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  const server = new RaftServer({ clusterId: "test", nodeId: 1, members, ...config });
  onTestFinished(() => server.close(0).catch(() => {}));
  return server;
}

describe("a server rejects a group", () => {
  test.each([0, -1, 1.5, Number.NaN, 2 ** 32])("with the id %d", async (groupId) => {
    const server = await serverWith();
    const log = new WatchedLog();
    const adding = server.addGroup({ groupId, stateMachine: MACHINE, log });
    await expect(adding).rejects.toMatchObject({ code: "DT_RAFT_OPTIONS" });
    expect(log.isOpened).toBe(false);
  });

  test.each<[string, object | undefined]>([
    ["no options", undefined],
    ["no state machine", { groupId: 1, log: new MemoryLog() }],
    ["a state machine without applyBatch", { groupId: 1, stateMachine: {}, log: new MemoryLog() }],
    ["no log", { groupId: 1, stateMachine: MACHINE }],
  ])("with %s", async (_, served) => {
    const server = await serverWith();
    const adding = server.addGroup(served as ServedGroup<null>);
    await expect(adding).rejects.toMatchObject({ code: "DT_RAFT_OPTIONS" });
    expect(server.groups()).toEqual([]);
  });

  test("whose id is in use, and the first group continues", async () => {
    const server = await serverWith();
    const log = new WatchedLog();
    const first = await server.addGroup({ groupId: 1, stateMachine: MACHINE, log });
    const second = new WatchedLog();
    const again = server.addGroup({ groupId: 1, stateMachine: MACHINE, log: second });
    await expect(again).rejects.toMatchObject({ code: "DT_RAFT_OPTIONS" });
    expect([second.isOpened, log.isClosed, first.stopped]).toEqual([false, false, null]);
    expect(server.groups()).toHaveLength(1);
  });

  test("whose id is being added", async () => {
    const server = await serverWith();
    const log = new WatchedLog();
    const first = server.addGroup({ groupId: 1, stateMachine: MACHINE, log });
    const second = server.addGroup({ groupId: 1, stateMachine: MACHINE, log: new MemoryLog() });
    await expect(second).rejects.toMatchObject({ code: "DT_RAFT_OPTIONS" });
    expect((await first).stopped).toBe(null);
  });

  test("whose entries or messages are larger than a frame", async () => {
    const server = await serverWith({ rpcServer: { maxFrameBytes: 1 << 20 } });
    const log = new WatchedLog();
    const adding = server.addGroup({ groupId: 1, stateMachine: MACHINE, log });
    await expect(adding).rejects.toMatchObject({
      code: "DT_RAFT_OPTIONS",
      fault: {
        problems: [/^maxEntryBytes/, /^maxAppendBytes/].map((each) => expect.stringMatching(each)),
      },
    });
    const options = { maxEntryBytes: 1000, maxAppendBytes: 1000, snapshotChunkBytes: 1 << 20 };
    const chunks = server.addGroup({ groupId: 1, stateMachine: MACHINE, log, options });
    await expect(chunks).rejects.toMatchObject({
      fault: { problems: [expect.stringMatching(/^snapshotChunkBytes/)] },
    });
    expect(log.isOpened).toBe(false);
  });

  test("that cannot be registered, and closes its log", async () => {
    const server = await serverWith();
    server.rpc.groups.register(7, new CommandTable());
    const log = new WatchedLog();
    const adding = server.addGroup({ groupId: 7, stateMachine: MACHINE, log });
    await expect(adding).rejects.toThrow("already registered");
    expect(log.isClosed).toBe(true);
  });

  test("whose log cannot be opened, and closes it", async () => {
    const server = await serverWith();
    const log = new WatchedLog();
    log.opening = Promise.reject(new Error("too many open files"));
    log.closeError = new Error("it is not open");
    const adding = server.addGroup({ groupId: 1, stateMachine: MACHINE, log });
    await expect(adding).rejects.toThrow("too many open files");
    expect(log.isClosed).toBe(true);
  });

  test("when it is closed", async () => {
    const server = await serverWith();
    await server.close(0);
    const log = new WatchedLog();
    const adding = server.addGroup({ groupId: 1, stateMachine: MACHINE, log });
    await expect(adding).rejects.toMatchObject({ code: "DT_RAFT_GROUP_STOPPED" });
    expect(log.isOpened).toBe(false);
  });

  test("that is still opening when the server closes, and leaves nothing open", async () => {
    const server = await serverWith();
    const log = new WatchedLog();
    const { promise, resolve } = Promise.withResolvers<void>();
    log.opening = promise;
    const adding = server.addGroup({ groupId: 1, stateMachine: MACHINE, log });
    const outcome = adding.catch((error: unknown) => error);
    const closing = server.close(0);
    resolve();
    await closing;
    expect(await outcome).toMatchObject({ code: "DT_RAFT_GROUP_STOPPED" });
    expect(log.isClosed).toBe(true);
  });
});

test("a server whose log fails to close still closes everything else and reports the error", async () => {
  const server = await serverWith();
  const logs = [new WatchedLog(), new WatchedLog()];
  for (const [i, log] of logs.entries()) {
    await server.addGroup({ groupId: i + 1, stateMachine: MACHINE, log });
  }
  const port = await server.listen();
  const error = new Error("the disk is gone");
  logs[0]!.closeError = error;
  await expect(server.close(0)).rejects.toBe(error);
  expect(logs.map(({ isClosed }) => isClosed)).toEqual([true, true]);
  const code = await new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1");
    socket.once("connect", () => resolve("connected"));
    socket.once("error", (failure: NodeJS.ErrnoException) => resolve(failure.code));
    socket.once("close", () => socket.destroy());
  });
  expect(code).toBe("ECONNREFUSED");
});

test("a server closes an unrepairable log and reports a failure to close it", async () => {
  const server = await serverWith();
  const log = new UnrepairableLog();
  const adding = server.addGroup({ groupId: 1, stateMachine: MACHINE, log });
  await expect(adding).rejects.toMatchObject({ code: "DT_RAFT_LOG_DAMAGED" });
  expect(log.isClosed).toBe(false);
  log.closeError = new Error("the disk is gone");
  await expect(server.close(0)).rejects.toBe(log.closeError);
  expect(log.isClosed).toBe(true);
});

test("a group that is removed while it abandons a corrupt log frees its id", async () => {
  const server = await serverWith();
  const removals: Promise<void>[] = [];
  const snapshots = Object.assign(new MemorySnapshotStore(), {
    close: async () => {
      removals.push(server.removeGroup(1));
    },
  });
  const adding = server.addGroup({
    groupId: 1,
    stateMachine: MACHINE,
    log: new UnrepairableLog(),
    snapshots,
  });
  await expect(adding).rejects.toMatchObject({ code: "DT_RAFT_LOG_DAMAGED" });
  expect(removals).not.toEqual([]);
  await Promise.all(removals);
  expect(server.rpc.groups.exists(1)).toBe(false);
  await server.addGroup({ groupId: 1, stateMachine: MACHINE, log: new MemoryLog() });
});

test.each([0, -1, 1.5, Number.NaN])(
  "a server rejects a limit of %d concurrent snapshots",
  (count) => {
    const config = { clusterId: "test", nodeId: 1, members: [] };
    for (const slots of [{ maxSnapshotSends: count }, { maxSnapshotReceives: count }]) {
      expect(() => new RaftServer({ ...config, ...slots })).toThrow(
        expect.objectContaining({ code: "DT_RAFT_OPTIONS" }),
      );
    }
  },
);
