import assert from "node:assert/strict";
import { Dispatcher, VirtualClock } from "@dt/fiber";
import {
  DEFAULT_GROUP_OPTIONS,
  resolveGroupOptions,
  type GroupOptions,
} from "../../src/node/group-options.ts";
import { KNOWN_LEVEL } from "../../src/entry/level-payload.ts";
import type { EntryCursor } from "../../src/node/pipeline/entry-cursor.ts";
import type { GroupWitness } from "../../src/node/group-config.ts";
import type { GroupHooks } from "../../src/node/group-hooks.ts";
import { type Logger, SILENT_LOGGER } from "../../src/node/logger.ts";
import { NodeMemory } from "../../src/node/node-memory.ts";
import { RaftGroup } from "../../src/node/raft-group.ts";
import type { Ticker } from "../../src/node/scheduler/ticker.ts";
import type { NodeHeartbeat } from "../../src/node/quiesce/node-heartbeat.ts";
import { QuiescentGroups } from "../../src/node/quiesce/quiescent-groups.ts";
import type {
  Proposal,
  ReadWaiter,
  SnapshotSource,
  StateMachine,
} from "../../src/node/state-machine.ts";
import type { RaftTransport, TransportReceiver } from "../../src/node/transport.ts";
import { MemorySnapshotStore } from "../../src/log/memory-snapshot-store.ts";
import { SnapshotSlots } from "../../src/node/snapshots/snapshot-slots.ts";
import type { SessionCallId, SessionKey } from "../../src/entry/session-prefix.ts";
import { SimRandom } from "../../testing/index.ts";
import { MemoryLog } from "../../src/log/memory-log.ts";
import type { RaftLog } from "../../src/log/raft-log.ts";
import type { Message, NodeId } from "../../src/core/message.ts";
import type { RaftError } from "../../src/errors.ts";

/** Stores the payloads in order and returns their count. */
export class ListMachine implements StateMachine<number> {
  items: string[] = [];
  /** Makes restores fail. */
  failsRestore = false;
  /** Makes `takeSnapshot` throw. */
  failsSnapshot = false;
  snapshotsTaken = 0;
  /** A restore waits for this. */
  beforeRestore: () => Promise<void> = () => Promise.resolve();
  /** Applying this payload throws. */
  poison = "";

  encodeResult(result: number): Buffer {
    return Buffer.from(String(result));
  }

  decodeResult(bytes: Buffer): number {
    return Number(bytes.toString());
  }

  takeSnapshot(): SnapshotSource {
    if (this.failsSnapshot) {
      throw new Error("this machine begins no snapshot");
    }
    this.snapshotsTaken++;
    return new ListSource(this.items);
  }

  async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    await this.beforeRestore();
    const parts: Buffer[] = [];
    for await (const chunk of chunks) {
      parts.push(Buffer.from(chunk));
    }
    if (this.failsRestore) {
      throw new Error("this machine restores nothing");
    }
    this.items = Buffer.concat(parts).toString("utf8").split("\n").slice(0, -1);
  }

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      const item = entries.buf.toString("utf8", entries.start, entries.end);
      if (item === this.poison) {
        throw new Error(`poisoned by ${item}`);
      }
      results.push(this.items.push(item));
    }
  }
}

/** Keeps no results, so its group has no sessions. */
class ForgetfulMachine extends ListMachine {
  constructor() {
    super();
    Object.assign(this, { encodeResult: undefined, decodeResult: undefined });
  }
}

/** A point-in-time view of an append-only list. */
class ListSource implements SnapshotSource {
  readonly #items: readonly string[];
  readonly #count: number;
  #at = 0;

  constructor(items: readonly string[]) {
    this.#items = items;
    this.#count = items.length;
  }

  next(maxBytes: number): Buffer | null {
    const parts: string[] = [];
    for (let bytes = 0; this.#at < this.#count && bytes < maxBytes; this.#at++) {
      const item = `${this.#items[this.#at] as string}\n`;
      parts.push(item);
      bytes += item.length;
    }
    return parts.length === 0 ? null : Buffer.from(parts.join(""));
  }

  close(): void {
    // Nothing to release.
  }
}

export class Outcome implements Proposal<number>, ReadWaiter {
  text = "waits";
  error: RaftError | null = null;
  index = 0;
  /** The key of the opened session. */
  key: SessionKey | null = null;

  succeed(result: number, index: number): void {
    this.#end(`result ${result}`);
    this.index = index;
  }

  ready(): void {
    this.#end("ready");
  }

  fail(error: RaftError): void {
    this.#end(error.code);
    this.error = error;
  }

  #end(text: string): void {
    assert.equal(this.text, "waits", "an outcome is reported once");
    this.text = text;
  }
}

interface Node {
  readonly id: NodeId;
  log: RaftLog;
  snapshots: MemorySnapshotStore | undefined;
  machine: ListMachine;
  group: RaftGroup<number> | null;
  /** Changes when the log is replaced. */
  storeId: string;
  starts: number;
  dispatcher: Dispatcher;
}

/** The members of one group in one process, with a virtual clock and a network that can be partitioned. */
export class GroupCluster {
  readonly clock = new VirtualClock();
  readonly nodes: Node[];
  readonly #options: GroupOptions;
  readonly #receivers = new Map<NodeId, TransportReceiver>();
  readonly #cut = new Set<string>();
  readonly #secrets = new SimRandom(1);
  /** Intercepts each message. Returns the message to deliver, or null to drop it. */
  onWay: (message: Message) => Message | null = (message) => message;
  /** Adapts the transport of a node, from its next start. */
  wrapTransport = (transport: RaftTransport): RaftTransport => transport;
  /** The network delay. */
  travelMs = 1;
  /** Each node's quiescent groups. Empty if quiescence is disabled. */
  readonly quiescent = new Map<NodeId, QuiescentGroups>();
  slots = new SnapshotSlots();
  /** Shared by all nodes. */
  logger: Logger = SILENT_LOGGER;
  readonly memory = new NodeMemory();
  /** Sends to these nodes are rejected, as if their queue were full. */
  readonly rejectsTo = new Set<NodeId>();
  readonly refused: Message[] = [];
  /** A ticker for all groups. By default, each has its own. */
  ticker: Ticker | undefined;
  /** State machines keep results for sessions. */
  makesResults = true;
  makeMachine = (): ListMachine => (this.makesResults ? new ListMachine() : new ForgetfulMachine());
  /** Per-node overrides of the common options. */
  readonly optionsOf = new Map<NodeId, GroupOptions>();
  /** Per-node hooks, used from the node's next start. */
  readonly hooksOf = new Map<NodeId, GroupHooks>();
  /** The witness of a two-node group. */
  witness: GroupWitness | undefined = undefined;
  /** The level of the first entry, so that no later entry of the group's own shifts a test's indexes. */
  assumedLevel: number | undefined = KNOWN_LEVEL;

  constructor(size: number, options: GroupOptions = {}) {
    this.#options = options;
    this.nodes = Array.from({ length: size }, (_, i) => ({
      id: i + 1,
      log: new MemoryLog({ defer: (task) => this.clock.defer(task) }),
      snapshots: undefined,
      machine: new ListMachine(),
      group: null,
      storeId: `store ${i + 1}`,
      starts: 0,
      dispatcher: new Dispatcher({ clock: this.clock }),
    }));
  }

  /** Gives every node a snapshot store. Call before starting the nodes. */
  keepSnapshots(): this {
    for (const node of this.nodes) {
      node.snapshots = new MemorySnapshotStore();
    }
    return this;
  }

  /** Enables quiescence. Call before starting the nodes. */
  enableQuiescence(): this {
    for (const { id } of this.nodes) {
      const send = (to: NodeId, heartbeat: NodeHeartbeat): void =>
        this.#carry(id, to, () => this.quiescent.get(to)?.receive(id, heartbeat));
      const parts = { run: id, clock: this.clock, send, isAble: () => true };
      this.quiescent.set(id, new QuiescentGroups(parts));
    }
    return this;
  }

  /** Reports `peer` as unreachable to node `id`, as its transport would. */
  loseConnection(id: NodeId, peer: NodeId): void {
    this.#receivers.get(id)?.onUnreachable(peer);
  }

  async start(...ids: NodeId[]): Promise<void> {
    for (const node of this.nodes) {
      if (ids.length === 0 || ids.includes(node.id)) {
        await this.#open(node);
      }
    }
  }

  /** Advances time in small steps and lets the logs' promises settle in between. */
  async run(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += 10) {
      this.clock.advance(10);
      await settlePromises();
    }
  }

  async runUntil(what: string, condition: () => boolean, limitMs = 20_000): Promise<void> {
    for (let passed = 0; !condition(); passed += 10) {
      assert.ok(passed < limitMs, `not within ${limitMs} ms: ${what}`);
      await this.run(10);
    }
  }

  /** The one running leader in the highest term that has committed in it. */
  async leader(): Promise<Node & { group: RaftGroup<number> }> {
    let found: (Node & { group: RaftGroup<number> }) | undefined;
    await this.runUntil("a readable leader", () => {
      for (const node of this.nodes) {
        const { group } = node;
        if (group !== null && group.canReadNow()) {
          found = { ...node, group };
        }
      }
      return found !== undefined;
    });
    assert.ok(found);
    return found;
  }

  /** Waits for a readable leader other than `id`. */
  async runUntilOther(id: NodeId): Promise<Node & { group: RaftGroup<number> }> {
    const isOther = ({ id: each, group }: Node): boolean =>
      each !== id && group?.canReadNow() === true;
    await this.runUntil("another leader", () => this.nodes.some(isOther));
    const node = this.nodes.find(isOther);
    assert.ok(node?.group);
    return { ...node, group: node.group };
  }

  propose(group: RaftGroup<number>, text: string): Outcome {
    const outcome = new Outcome();
    const payload = Buffer.from(text);
    group.propose(1, payload, 0, payload.length, outcome);
    payload.fill(0xff);
    return outcome;
  }

  openSession(group: RaftGroup<number>, owner = 1n): Outcome {
    const outcome = new Outcome();
    group.openSession(owner, {
      succeed: (key) => {
        outcome.key = key;
        outcome.succeed(0, key.session);
      },
      fail: (error) => outcome.fail(error),
    });
    return outcome;
  }

  /** Proposes in a session. */
  call(group: RaftGroup<number>, id: SessionCallId, text: string): Outcome {
    const outcome = new Outcome();
    const payload = Buffer.from(text);
    group.inSession(id, () => group.propose(1, payload, 0, payload.length, outcome), outcome);
    return outcome;
  }

  read(group: RaftGroup<number>): Outcome {
    const outcome = new Outcome();
    group.read(outcome);
    return outcome;
  }

  isolate(id: NodeId): void {
    for (const node of this.nodes) {
      this.#cut.add(`${id}>${node.id}`);
      this.#cut.add(`${node.id}>${id}`);
    }
  }

  heal(): void {
    this.#cut.clear();
  }

  async stop(id: NodeId): Promise<void> {
    const node = this.node(id);
    const closing = node.group?.close();
    node.group = null;
    await this.run(10);
    await closing;
  }

  node(id: NodeId): Node {
    const node = this.nodes.find((each) => each.id === id);
    assert.ok(node);
    return node;
  }

  async #open(node: Node): Promise<void> {
    node.starts++;
    node.machine = this.makeMachine();
    const quiescentGroups = this.quiescent.get(node.id);
    const { maxLevel = DEFAULT_GROUP_OPTIONS.maxLevel, ...options } = {
      leaseReads: true,
      ...this.#options,
      ...this.optionsOf.get(node.id),
    };
    const opening = RaftGroup.open<number>(
      {
        groupId: 1,
        nodeId: node.id,
        members: this.nodes.map(({ id }) => ({ nodeId: id, host: `host${id}`, port: 7000 + id })),
        stateMachine: node.machine,
        log: node.log,
        snapshots: node.snapshots,
        witness: this.witness,
        assumedLevel: this.assumedLevel,
        storeRun: { storeId: node.storeId, starts: node.starts },
        options: { ...resolveGroupOptions(options), maxLevel },
        seed: 1000 + node.id,
        ...this.hooksOf.get(node.id),
      },
      {
        dispatcher: node.dispatcher,
        clock: this.clock,
        ...(this.ticker && { ticker: this.ticker }),
        transport: this.wrapTransport(this.#transportOf(node.id)),
        logger: this.logger,
        drawSecret: () => (BigInt(this.#secrets.bits()) << 32n) | BigInt(this.#secrets.bits()),
        snapshotSlots: this.slots,
        memory: this.memory,
        ...(quiescentGroups === undefined ? {} : { quiescentGroups }),
        // A test that sets `maxLevel` checks how the level rises from 0.
        minLevel: this.#options.maxLevel === undefined ? undefined : 0,
      },
    );
    let isOpen = false;
    const opened = opening.finally(() => (isOpen = true));
    await settlePromises();
    while (!isOpen) {
      // Advance the clock while the log opens.
      await Promise.race([this.run(10), opened]);
    }
    node.group = await opened;
  }

  #carry(from: NodeId, to: NodeId, arrive: () => void): void {
    this.clock.setTimer(this.clock.nowMs() + this.travelMs, () => {
      if (!this.#cut.has(`${from}>${to}`)) {
        arrive();
      }
    });
  }

  #transportOf(from: NodeId): RaftTransport {
    return {
      send: (_groupId: number, message: Message) => {
        if (this.rejectsTo.has(message.to)) {
          this.refused.push(message);
          return false;
        }
        this.#carry(from, message.to, () => {
          const arrived = this.onWay(message);
          if (arrived !== null) {
            this.#receivers.get(message.to)?.onMessage(arrived);
          }
        });
        return true;
      },
      inspect: (_groupId, to, request) =>
        new Promise((resolve) => {
          this.clock.setTimer(this.clock.nowMs() + 100, () => resolve(null));
          this.#carry(
            from,
            to,
            () => void this.#receivers.get(to)?.onInspect?.(request).then(resolve),
          );
        }),
      register: (_groupId, receiver) => this.#receivers.set(from, receiver),
      setMembers: () => undefined,
      unregister: () => this.#receivers.delete(from),
    };
  }
}

async function settlePromises(): Promise<void> {
  for (let i = 0; i < 8; i++) {
    await Promise.resolve();
  }
}
