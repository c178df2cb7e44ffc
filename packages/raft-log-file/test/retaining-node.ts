// A node whose group uses its log as the data. Arguments: data directory, node id, number of
// initial members, and the ports of all nodes. Prints "ready".
import {
  type EntryCursor,
  failRequest,
  type RaftError,
  RaftServer,
  type SnapshotSource,
  type StateMachine,
} from "@dt/raft";
import { DataDirectory } from "../src/directory/data-directory.ts";
import { APPEND, type Page, READ, RETAIN } from "./retaining-commands.ts";

/** Stores only the first retained index, not the entries. */
class RetentionMark implements StateMachine<number> {
  #firstRetained = 1;

  firstRetainedIndex(): number {
    return this.#firstRetained;
  }

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      if (entries.bizType === RETAIN) {
        this.#firstRetained = entries.buf.readUInt32BE(entries.start);
      }
      results.push(entries.index);
    }
  }

  takeSnapshot(): SnapshotSource {
    const bytes = Buffer.alloc(4);
    bytes.writeUInt32BE(this.#firstRetained);
    const pieces = [bytes];
    return { next: () => pieces.pop() ?? null, close: () => {} };
  }

  async restoreSnapshot(chunks: AsyncIterable<Buffer>): Promise<void> {
    const parts: Buffer[] = [];
    for await (const chunk of chunks) {
      parts.push(Buffer.from(chunk));
    }
    this.#firstRetained = Buffer.concat(parts).readUInt32BE();
  }
}

const [path = "", id = "", initialMembers = "", ...ports] = process.argv.slice(2);
// Exit when the test process exits.
process.stdin.on("end", () => process.kill(process.pid, "SIGKILL")).resume();
const nodeId = Number(id);
const all = ports.map((port, i) => ({ nodeId: i + 1, host: "127.0.0.1", port: Number(port) }));
const isInitialMember = nodeId <= Number(initialMembers);
const identity = { clusterId: "retaining", nodeId };
const data = await DataDirectory.open({ path, ...identity });
const server = new RaftServer({
  ...identity,
  members: isInitialMember ? all.slice(0, Number(initialMembers)) : [],
  listen: { host: "127.0.0.1", port: Number(ports[nodeId - 1]) },
  stores: data.peers,
});
const group = await server.addGroup({
  groupId: 1,
  stateMachine: new RetentionMark(),
  log: data.log(1, { segmentBytes: 16 << 10, dropDelayMs: 0 }),
  snapshots: data.snapshots(1),
  options: {
    electionTimeoutMinMs: 600,
    electionTimeoutMaxMs: 1200,
    heartbeatMs: 150,
    snapshotEveryBytes: 16 << 10,
    tailBytes: 4 << 10,
    maxAppendBytes: 4 << 10,
  },
});
const commands = server.commands(1);
for (const command of [APPEND, RETAIN]) {
  commands.on(command, (request, body, start, end) => {
    group.propose(command, body, start, end, {
      succeed: (index) => request.reply((writer, n: number) => writer.u32(n), index),
      fail: (error) => failRequest(request, error),
    });
  });
}
commands.on(READ, (request, body, start) => {
  group.entries(body.readUInt32BE(start), 8 << 10).then(
    ({ entries, nextIndex }) => {
      const texts = entries.map(({ payload }) => payload.toString("latin1"));
      const page: Page = { texts, nextIndex };
      request.reply((writer, text: string) => writer.utf8(text), JSON.stringify(page));
    },
    (error: RaftError) => failRequest(request, error),
  );
});
await server.listen();
process.stdout.write("ready\n");
