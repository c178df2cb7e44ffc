// Replicated counters with a custom codec and a custom log. The three nodes run in one process.
import type { MessageCodec } from "@dt/codec";
import { MemoryLog, RaftClient, RaftServer, failRequest } from "@dt/raft";
import type { EntryCursor, KeptResults, RaftLog, SnapshotSource, StateMachine } from "@dt/raft";
import type { Write } from "@dt/raft";
import { type Encode, Status } from "@dt/rpc";

interface Add {
  readonly name: string;
  readonly amount: number;
}

const ADD_CODEC: MessageCodec<Add> = {
  encode: (message) => ({ finish: () => Buffer.from(JSON.stringify(message)) }),
  decode: (bytes) => {
    const { name, amount } = JSON.parse(Buffer.from(bytes).toString("utf8")) as Partial<Add>;
    if (typeof name !== "string" || typeof amount !== "number") {
      throw new TypeError("expected a name and an amount");
    }
    return { name, amount };
  },
};

/** The new value, or null if the addition was rejected because the value would be negative. */
type Result = number | null;

class Counters implements StateMachine<Result>, KeptResults<Result> {
  readonly #values = new Map<string, number>();

  read(name: string): number {
    return this.#values.get(name) ?? 0;
  }

  applyBatch(entries: EntryCursor, results: Result[]): void {
    while (entries.next()) {
      const { name, amount } = ADD_CODEC.decode(entries.buf.subarray(entries.start, entries.end));
      const value = this.read(name) + amount;
      if (value >= 0) {
        this.#values.set(name, value);
      }
      results.push(value >= 0 ? value : null);
    }
  }

  takeSnapshot(): SnapshotSource {
    let rest: Buffer | null = Buffer.from(JSON.stringify([...this.#values]));
    return {
      next: (maxBytes) => {
        const chunk = rest?.subarray(0, maxBytes) ?? null;
        rest = rest !== null && rest.length > maxBytes ? rest.subarray(maxBytes) : null;
        return chunk;
      },
      close: () => (rest = null),
    };
  }

  async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    const parts: Buffer[] = [];
    for await (const chunk of chunks) {
      parts.push(Buffer.from(chunk));
    }
    const values = JSON.parse(Buffer.concat(parts).toString("utf8")) as [string, number][];
    this.#values.clear();
    values.forEach(([name, value]) => this.#values.set(name, value));
  }

  encodeResult(result: Result): Buffer {
    return Buffer.from(JSON.stringify(result));
  }

  decodeResult(bytes: Buffer): Result {
    return JSON.parse(bytes.toString("utf8")) as Result;
  }
}

class MeasuredLog extends MemoryLog implements RaftLog {
  writes = 0;
  entries = 0;

  override write(write: Write, done: (error: Error | null) => void): void {
    this.writes++;
    for (const { firstIndex, lastIndex } of write.batches) {
      this.entries += lastIndex - firstIndex + 1;
    }
    super.write(write, done);
  }
}

const ADD = 256;
const READ = 257;

export interface Embedded {
  readonly server: RaftServer;
  readonly counters: Counters;
  readonly log: MeasuredLog;
}

async function embed(
  nodeId: number,
  members: readonly { nodeId: number; host: string; port: number }[],
): Promise<Embedded> {
  const server = new RaftServer({ clusterId: "counters", nodeId, members });
  const counters = new Counters();
  const log = new MeasuredLog();
  const group = await server.addGroup({ groupId: 1, stateMachine: counters, log });
  const commands = server.commands(group.groupId);
  const encodeValue: Encode<number> = (writer, value) => writer.u32(value);

  commands.on(ADD, (request, body, start, end) => {
    group.propose(0, body, start, end, {
      succeed: (value) => {
        if (value === null) {
          request.fail(Status.invalid, "BELOW_ZERO", "the counter would be below zero");
        } else {
          request.reply(encodeValue, value);
        }
      },
      fail: (error) => failRequest(request, error),
    });
  });

  commands.on(READ, (request, body, start, end) => {
    const name = body.toString("utf8", start, end);
    group.read({
      ready: () => request.reply(encodeValue, counters.read(name)),
      fail: (error) => failRequest(request, error),
    });
  });

  await server.listen();
  return { server, counters, log };
}

/** The responses that the client received, and the state of each node. */
export interface Report {
  readonly sum: number;
  readonly value: number;
  readonly rejection: unknown;
  readonly nodes: readonly Embedded[];
}

/** Runs three nodes and calls them. */
export async function runCounters(ports: readonly number[]): Promise<Report> {
  const members = ports.map((port, i) => ({ nodeId: i + 1, host: "127.0.0.1", port }));
  const nodes = await Promise.all(members.map(({ nodeId }) => embed(nodeId, members)));

  const client = new RaftClient({ endpoints: members });
  const encodeAdd: Encode<Add> = (writer, add) => writer.bytes(ADD_CODEC.encode(add).finish());
  const add = (name: string, amount: number): Promise<number> =>
    client.call(ADD, 1, encodeAdd, { name, amount }, (body, at) => body.readUInt32BE(at), {
      session: true,
    });
  const read = (name: string): Promise<number> =>
    client.call(
      READ,
      1,
      (writer, text: string) => writer.bytes(Buffer.from(text)),
      name,
      (body, at) => body.readUInt32BE(at),
      { idempotent: true },
    );

  const sum = (await add("apples", 40)) + (await add("pears", 2));
  const rejection: unknown = await add("pears", -3).catch((error: unknown) => error);
  const value = await read("apples");
  await client.close();
  await Promise.all(nodes.map(({ server }) => server.close()));
  return { sum, value, rejection, nodes };
}

export { ADD_CODEC, Counters };
