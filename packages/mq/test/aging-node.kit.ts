import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { startNode, type RunningNode } from "@dt/cluster";
import type { GroupOptions } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { onTestFinished, vi } from "vitest";
import { addBroker, type Broker } from "../src/broker/add-broker.ts";
import { connect, type MqConnection } from "../src/index.ts";
import { Compactor } from "../src/server/compaction/compactor.ts";
import { QuietExpiry } from "../src/server/quiet-expiry.ts";

export const DAY_MS = 86_400_000;

/** A broker on a real disk, whose calendar the test advances. */
export interface AgingNode {
  readonly mq: MqConnection;
  readonly dataDir: string;
  /** The running intervals of 10 seconds or more: retention checks and producers' refreshes. */
  readonly intervals: ReadonlyMap<unknown, () => void>;
  node: RunningNode<Broker>;
  /** Advances the calendar, runs each of the `intervals`, and waits for the rolls that they start. */
  pass(ms: number): Promise<void>;
  restart(whileStopped?: () => void): Promise<void>;
  groupOf(topic: string): number;
  /** Whether any file of the topic's first partition contains the text. */
  stores(topic: string, text: string): boolean;
}

export async function startAgingNode(group: GroupOptions = {}): Promise<AgingNode> {
  const { now } = Date;
  const { setInterval: start, clearInterval: stop } = globalThis;
  const intervals = new Map<unknown, () => void>();
  let aheadMs = 0;
  // Spies would record every call, and the memory would grow.
  Date.now = () => now() + aheadMs;
  vi.stubGlobal("setInterval", (run: () => void, ms: number, ...rest: []) => {
    const timer = start(run, ms, ...rest);
    if (ms >= 10_000) {
      intervals.set(timer, () => run(...rest));
    }
    return timer;
  });
  vi.stubGlobal("clearInterval", (timer: NodeJS.Timeout) => {
    intervals.delete(timer);
    stop(timer);
  });
  const steps = [
    vi.spyOn(QuietExpiry.prototype, "takeRoll"),
    vi.spyOn(Compactor.prototype, "roll"),
  ];
  const [port = 0] = await freePorts(1);
  const dataDir = scratchDirectory();
  const open = (): Promise<RunningNode<Broker>> =>
    startNode({
      clusterId: "aging",
      nodeId: 1,
      members: [{ nodeId: 1, host: "127.0.0.1", port }],
      dataDir,
      group: { tickMs: 5, ...group },
      storage: { segmentBytes: 64 << 10, dropDelayMs: 0 },
      setup: addBroker,
    });
  const aging: AgingNode = {
    node: await open(),
    mq: await connect(`127.0.0.1:${port}`, { timeoutMs: 60_000 }),
    dataDir,
    intervals,
    async pass(ms) {
      aheadMs += ms;
      intervals.forEach((run) => run());
      for (const step of steps) {
        await Promise.allSettled(step.mock.results.map(({ value }) => value));
        step.mockClear();
      }
    },
    async restart(whileStopped) {
      await aging.node.close();
      whileStopped?.();
      aging.node = await open();
    },
    groupOf: (topic) => aging.node.services.topics.find(topic)?.groupIds[0] ?? 0,
    stores: (topic, text) =>
      readdirSync(join(dataDir, String(aging.groupOf(topic))), {
        recursive: true,
        withFileTypes: true,
      }).some(
        (each) => each.isFile() && readFileSync(join(each.parentPath, each.name)).includes(text),
      ),
  };
  onTestFinished(async () => {
    await aging.mq.close();
    await aging.node.close();
    Date.now = now;
    vi.unstubAllGlobals();
    vi.restoreAllMocks();
  });
  return aging;
}
