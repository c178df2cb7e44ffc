import assert from "node:assert/strict";
import { addService, RpcError, type MessageCodec, type ServiceContext } from "@dt/rpc";
import { QUICK } from "@dt/test-kit";
import {
  asServiceError,
  failRequest,
  MemoryLog,
  RaftClient,
  RaftError,
  RaftServer,
  type EntryCursor,
  type Member,
  type RaftClientOptions,
  type RaftGroup,
  type StateMachine,
} from "../../src/index.ts";

export const GROUP = 1;
export const WRITE = 256;
/** The interval at which a watch checks that its node still leads. */
const POLL_MS = 10;

export interface Line {
  readonly index: number;
  readonly value: number;
}

function json<T>(): MessageCodec<T> {
  return {
    encode: (message) => ({ finish: () => Buffer.from(JSON.stringify(message)) }),
    decode: (bytes) => JSON.parse(Buffer.from(bytes).toString()) as T,
  };
}

export interface WatchRequest {
  readonly from: number;
  /** A follower may serve it. */
  readonly anywhere?: boolean;
  /** Extra bytes per message. */
  readonly padding?: number;
}

export interface Renewal {
  readonly lease: number;
}

/** A service definition in ts-proto's format. */
export const Journal = {
  name: "Journal",
  fullName: "test.Journal",
  methods: {
    watch: {
      name: "Watch",
      requestType: json<WatchRequest>(),
      requestStream: false,
      responseType: json<Line>(),
      responseStream: true,
    },
    renew: {
      name: "Renew",
      requestType: json<Renewal>(),
      requestStream: true,
      responseType: json<Renewal>(),
      responseStream: true,
    },
    count: {
      name: "Count",
      requestType: json<null>(),
      requestStream: false,
      responseType: json<number>(),
      responseStream: false,
    },
  },
} as const;

/** Keeps every value that was written. */
class Lines implements StateMachine<number> {
  readonly values: number[] = [];

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      results.push(this.values.push(entries.buf.readUInt32BE(entries.start)));
    }
  }
}

/** A node with a service whose watches can start at any line. */
export class JournalNode {
  readonly member: Member;
  readonly server: RaftServer;
  readonly group: RaftGroup<number>;
  readonly values: readonly number[];
  /** Counts of open watches, all watches and produced messages. */
  open = 0;
  opened = 0;
  made = 0;

  private constructor(
    member: Member,
    server: RaftServer,
    group: RaftGroup<number>,
    values: readonly number[],
  ) {
    this.member = member;
    this.server = server;
    this.group = group;
    this.values = values;
  }

  static async start(member: Member, members: readonly Member[]): Promise<JournalNode> {
    const { nodeId, host, port } = member;
    const server = new RaftServer({
      clusterId: "journal",
      nodeId,
      members,
      listen: { host, port },
    });
    const lines = new Lines();
    const group = await server.addGroup<number>({
      groupId: GROUP,
      stateMachine: lines,
      log: new MemoryLog(),
      options: QUICK,
      firstLeader: members.at(-1)?.nodeId,
    });
    const node = new JournalNode(member, server, group, lines.values);
    const table = server.commands(GROUP);
    table.on(WRITE, (request, body, start, end) => {
      group.propose(0, body, start, end, {
        succeed: (value) => request.reply((writer, v: number) => writer.u32(v), value),
        fail: (error) => failRequest(request, error),
      });
    });
    addService(table, Journal, node);
    await server.listen();
    return node;
  }

  get leads(): boolean {
    return this.group.stopped === null && this.group.status().role === "leader";
  }

  async *watch(
    { from, anywhere = false, padding = 0 }: WatchRequest,
    context: ServiceContext,
  ): AsyncGenerator<Line> {
    this.open++;
    this.opened++;
    try {
      for (let index = from; !context.isCancelled;) {
        context.stopping.throwIfAborted();
        if (!anywhere) {
          this.#assertLeads();
        }
        const value = this.values[index];
        if (value === undefined) {
          await pause(POLL_MS);
        } else {
          this.made++;
          const line = { index, value, ...(padding > 0 ? { text: "x".repeat(padding) } : {}) };
          yield line;
          index++;
        }
      }
    } finally {
      this.open--;
    }
  }

  async *renew(requests: AsyncIterable<Renewal>): AsyncGenerator<Renewal> {
    this.open++;
    this.opened++;
    try {
      for await (const { lease } of requests) {
        this.#assertLeads();
        yield { lease };
      }
    } finally {
      this.open--;
    }
  }

  count(): number {
    return this.values.length;
  }

  /** Destroys the client connections. */
  cut(): void {
    for (const connection of this.server.rpc.connections) {
      if (connection.peer.nodeId === 0) {
        connection.destroy(new RpcError({ code: "DT_RPC_SOCKET", errno: "ECUT" }));
      }
    }
  }

  #assertLeads(): void {
    if (!this.leads) {
      const leader = this.group.leader();
      throw asServiceError(new RaftError({ code: "DT_RAFT_NOT_LEADER", leader }));
    }
  }
}

export function journalClient(
  members: readonly Member[],
  options: Partial<RaftClientOptions> = {},
): RaftClient {
  return new RaftClient({ endpoints: members, ...options });
}

/** Writes `count` consecutive numbers sequentially, starting at `first`. Returns the number of lines in the journal. */
export async function write(client: RaftClient, count: number, first = 1): Promise<number> {
  let length = 0;
  for (let value = first; value < first + count; value++) {
    length = await client.call(
      WRITE,
      GROUP,
      (writer, v: number) => writer.u32(v),
      value,
      (body, start) => body.readUInt32BE(start),
      {
        timeoutMs: 60_000,
        // A retried write may be stored twice, and the watches must show both.
        idempotent: true,
      },
    );
  }
  return length;
}

/** Reads `count` lines and checks that they are consecutive. */
export async function take(lines: AsyncIterator<Line>, count: number, first = 0): Promise<Line[]> {
  const taken: Line[] = [];
  while (taken.length < count) {
    const { value, done } = await lines.next();
    assert.ok(done !== true, "the stream has ended");
    const line = value as Line;
    assert.equal(line.index, first + taken.length, "a line is missing, or came twice");
    taken.push(line);
  }
  return taken;
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms);
  });
}
