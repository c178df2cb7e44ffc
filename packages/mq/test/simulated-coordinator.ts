import { ByteWriter } from "@dt/codec";
import { RaftError, type LeaderHint, type Proposal, type ReadWaiter } from "@dt/raft";
import type { SimRandom } from "@dt/raft/testing";
import {
  CommandTable,
  RpcError,
  Status,
  type Decode,
  type Encode,
  type IncomingRequest,
} from "@dt/rpc";
import { BatchWriter } from "../src/batch/batch-writer.ts";
import type { ChannelCallOptions, MqChannel } from "../src/client/channel.ts";
import {
  encodeFetchReply,
  PartOutcome,
  readFetch,
  type FoundPart,
  type WantedPart,
} from "../src/command/fetch.ts";
import { MqCommand } from "../src/command/numbers.ts";
import { encodeOffset } from "../src/command/offset.ts";
import type { CoordinatorGroup } from "../src/group/coordinator.ts";
import { coordinatorParts, type CoordinatorParts } from "../src/group/coordinator-parts.ts";
import type { GroupOutcome } from "../src/group/group-entry.ts";
import { oneEntry } from "../src/partition/one-entry.test.kit.ts";
import { addTopicCommands } from "../src/server/topic-commands.ts";

export const TOPICS_GROUP = 1;
const COORDINATOR_GROUP = 99;
const FIRST_PARTITION_GROUP = 10;
/** The maximum number of messages in one fetch response. */
const RUN = 20;
export const PARTITIONS = 7;
const RETRY_MS = 50;

interface Node {
  readonly parts: CoordinatorParts;
  readonly table: CommandTable;
}

/** An entry that is proposed but not committed. */
interface Pending {
  readonly node: number;
  readonly bizType: number;
  readonly payload: Buffer;
  readonly proposal: Proposal<GroupOutcome>;
}

/**
 * Simulates a topic and the coordinator group, on nodes of which one leads at a time. Uses the
 * test's fake clock, with delays drawn from `random`.
 */
export class SimulatedCoordinator {
  readonly #random: SimRandom;
  readonly #nodes: Node[];
  readonly #topics = new CommandTable();
  /** The number of messages in each partition. */
  readonly #ends: number[] = Array.from({ length: PARTITIONS }, () => 0);
  #pending: Pending[] = [];
  #term = 0;
  #leader = 0;
  #index = 0;

  constructor(random: SimRandom) {
    this.#random = random;
    const groupIds = Array.from({ length: PARTITIONS }, (_, at) => FIRST_PARTITION_GROUP + at);
    const orders = { name: "orders", groupIds, maxBatchBytes: 1 << 20 };
    const source = {
      find: (name: string) => (name === orders.name ? orders : null),
      all: () => [orders],
      coordinators: () => [COORDINATOR_GROUP],
    };
    this.#nodes = [0, 1, 2].map((at) => {
      const node = { parts: coordinatorParts(source), table: new CommandTable() };
      node.parts.commands(node.table, this.#groupOf(at));
      return node;
    });
    addTopicCommands(this.#topics, { read: (waiter) => waiter.ready() }, source);
    this.#topics
      .on(MqCommand.find, (request) => request.reply(encodeOffset, 0))
      .on(MqCommand.fetch, (request, body, start, end) => {
        const wanted = readFetch(body, start, end);
        const parts = wanted?.parts ?? [];
        const hasNews = this.#find(parts).some(({ batches }) => batches.length > 0);
        setTimeout(
          () => request.reply(encodeFetchReply, { nodeId: 1, parts: this.#find(parts) }),
          hasNews ? 0 : wanted?.waitMs,
        );
      });
    this.lead();
  }

  /** Changes the leader. Pending entries are either committed or lost. */
  lead(): void {
    const left = this.#pending;
    this.#pending = [];
    this.#nodes[this.#leader]?.parts.onLeading(null);
    for (const each of left) {
      if (this.#random.int(0, 1) === 0) {
        this.#apply(each);
      }
      const fault = { code: "DT_RAFT_GROUP_STOPPED", groupId: COORDINATOR_GROUP, taken: true };
      each.proposal.fail(new RaftError(fault as ConstructorParameters<typeof RaftError>[0]));
    }
    this.#leader = (this.#leader + this.#random.int(0, 2)) % this.#nodes.length;
    this.#term++;
    this.#nodes[this.#leader]?.parts.onLeading(this.#term);
  }

  /** Stores a message whose value is `valueOf` its position, and returns its offset. */
  send(partition: number): number {
    const offset = this.#ends[partition] as number;
    this.#ends[partition] = offset + 1;
    return offset;
  }

  handle(command: number, groupId: number, request: IncomingRequest, body: Buffer): void {
    const isCoordinator = groupId === COORDINATOR_GROUP;
    const table = isCoordinator ? this.#nodes[this.#leader]?.table : this.#topics;
    table?.find(command)?.(request, body, 0, body.length);
  }

  /** A random delay in milliseconds. */
  delayMs(): number {
    return this.#random.int(0, 9) === 0 ? this.#random.int(20, 400) : this.#random.int(1, 10);
  }

  #find(parts: readonly WantedPart[]): FoundPart[] {
    return parts.map(({ groupId, offset }) => {
      const partition = groupId - FIRST_PARTITION_GROUP;
      const nextOffset = this.#ends[partition] as number;
      const writer = new BatchWriter(1024);
      for (let at = offset; at < Math.min(nextOffset, offset + RUN); at++) {
        writer.add({ value: valueOf(partition, at) }, Date.now());
      }
      const batches =
        writer.count === 0
          ? []
          : [{ offset, term: 1, bytes: Buffer.from(writer.seal(null, null)) }];
      return { groupId, outcome: PartOutcome.ok, startOffset: 0, nextOffset, batches };
    });
  }

  #groupOf(node: number): CoordinatorGroup {
    const leads = (): boolean => this.#leader === node;
    const notLeader = (): RaftError => new RaftError({ code: "DT_RAFT_NOT_LEADER", leader: null });
    return {
      groupId: COORDINATOR_GROUP,
      leader: (): LeaderHint | null => null,
      read: (waiter: ReadWaiter) => {
        const term = this.#term;
        setTimeout(() => {
          if (leads() && term === this.#term) {
            waiter.ready();
          } else {
            waiter.fail(notLeader());
          }
        }, this.delayMs());
      },
      propose: (bizType, payload, start, end, proposal) => {
        const { onlyInTerm = this.#term } = proposal;
        if (!leads() || onlyInTerm !== this.#term) {
          proposal.fail(notLeader());
          return;
        }
        const entry = Buffer.from(payload.subarray(start, end));
        const pending = { node, bizType, payload: entry, proposal };
        this.#pending.push(pending);
        setTimeout(() => this.#commit(pending), this.delayMs());
      },
    };
  }

  /** Commits `last` and all entries proposed before it, in log order. */
  #commit(last: Pending): void {
    const count = this.#pending.indexOf(last) + 1;
    for (const pending of this.#pending.splice(0, count)) {
      const outcome = this.#apply(pending);
      pending.proposal.succeed(outcome, this.#index);
    }
  }

  #apply({ node, bizType, payload }: Pending): GroupOutcome {
    this.#index++;
    const outcomes = this.#nodes.map(({ parts }) => {
      const results: GroupOutcome[] = [];
      parts.stateMachine.applyBatch(oneEntry(bizType, payload, Date.now(), this.#index), results);
      return results[0] as GroupOutcome;
    });
    return outcomes[node] as GroupOutcome;
  }
}

export function valueOf(partition: number, offset: number): string {
  return `${partition}-${offset}`;
}

/** One client's connection to the cluster. Retries calls as RaftClient does. */
export class SimulatedChannel implements MqChannel {
  readonly #cluster: SimulatedCoordinator;
  /** Callbacks that fail the attempts in flight. */
  readonly #lose = new Set<() => void>();
  #isCut = false;

  constructor(cluster: SimulatedCoordinator) {
    this.#cluster = cluster;
  }

  /** Drops all traffic in both directions. */
  cut(): void {
    this.#isCut = true;
  }

  /** The client detects the lost connection and reconnects. */
  heal(): void {
    this.#isCut = false;
    this.#lose.forEach((lose) => lose());
  }

  async call<A, T>(
    command: number,
    groupId: number,
    encode: Encode<A>,
    argument: A,
    decode: Decode<T>,
    { timeoutMs = 10_000, signal, toError }: ChannelCallOptions = {},
  ): Promise<T> {
    const writer = new ByteWriter(256);
    encode(writer, argument);
    const body = Buffer.from(writer.buf.subarray(0, writer.pos));
    const endMs = performance.now() + timeoutMs;
    for (;;) {
      try {
        const response = await this.#attempt(command, groupId, body, endMs, signal);
        return decode(response, 0, response.length);
      } catch (error) {
        const { status } = error as RpcError;
        if (status !== Status.notLeader && status !== Status.groupStopped) {
          throw error instanceof RpcError ? (toError?.(error) ?? error) : error;
        }
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      }
    }
  }

  #attempt(
    command: number,
    groupId: number,
    body: Buffer,
    endMs: number,
    signal: AbortSignal | undefined,
  ): Promise<Buffer> {
    const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
    const timeoutMs = Math.max(0, endMs - performance.now());
    const late = (): void =>
      reject(new RpcError({ code: "DT_RPC_TIMEOUT", timeoutMs, wasSent: true }));
    const timer = setTimeout(late, timeoutMs);
    const cancel = (): void => reject(new RpcError({ code: "DT_RPC_CANCELLED", wasSent: true }));
    signal?.addEventListener("abort", cancel);
    const lost = { code: "DT_RPC_REMOTE", status: Status.notLeader, remoteCode: "" } as const;
    const lose = (): void =>
      reject(new RpcError({ ...lost, remoteMessage: "the connection is gone", detail: null }));
    this.#lose.add(lose);
    const travel = (then: () => void): void => {
      setTimeout(() => this.#isCut || then(), this.#cluster.delayMs());
    };
    const fail = (status: Status, remoteCode: string, remoteMessage: string): void => {
      const fault = { code: "DT_RPC_REMOTE", status, remoteCode, remoteMessage } as const;
      travel(() => reject(new RpcError({ ...fault, detail: null })));
    };
    const request = {
      isOneWay: false,
      fail,
      failWith: fail,
      reply: (write: Encode<unknown>, value: unknown) => {
        const writer = new ByteWriter(256);
        write(writer, value);
        const response = Buffer.from(writer.buf.subarray(0, writer.pos));
        travel(() => resolve(response));
      },
      replyEmpty: () => travel(() => resolve(Buffer.alloc(0))),
    } as unknown as IncomingRequest;
    travel(() => this.#cluster.handle(command, groupId, request, body));
    return promise.finally(() => {
      clearTimeout(timer);
      this.#lose.delete(lose);
      signal?.removeEventListener("abort", cancel);
    });
  }
}
