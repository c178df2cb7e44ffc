// Writes small files of every stored format with the build that it runs in, and what they hold:
// node apps/cli/dist/test/released/make-data.js DIRECTORY
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { RpcClient, RpcServer, TrafficRecorder } from "@dt/rpc";
import type { ByteWriter } from "@dt/codec";
import { startCluster } from "@dt/server";
import { listPhotos } from "./kept-albums.ts";
import { makeHolds } from "./kept-holds.ts";
import { searchNotes, writeNotes } from "./kept-notes.ts";
import { makeSeats, STATES } from "./kept-seats.ts";
import { runDt } from "./kept-services.ts";
import { readTree } from "./kept-tree.ts";
import { makeLevel5 } from "./level-5.ts";
import { makeLevel6 } from "./level-6.ts";
import { makeLevel7 } from "./level-7.ts";
import { makeServices } from "./make-services.ts";
import { packDirectory } from "./packed-directory.ts";

const GROUPS = fileURLToPath(new URL("./make-groups.js", import.meta.url));

const [target = ""] = process.argv.slice(2);
const output = resolve(target);
mkdirSync(output, { recursive: true });
const scratch = mkdtempSync(join(tmpdir(), "dt-made-"));
try {
  await makeNode();
  makeGroups();
  await makeRecording();
  await makeServices(join(scratch, "services"), output);
  for (const state of STATES) {
    const bookings = await makeSeats(state, join(scratch, state));
    writeFileSync(join(output, `seats-${state}.json`), `${JSON.stringify(bookings)}\n`);
    writeFileSync(join(output, `seats-${state}.gz`), packDirectory(join(scratch, state)));
  }
  const holds = await makeHolds(join(scratch, "holds"));
  writeFileSync(join(output, "holds.json"), `${JSON.stringify(holds)}\n`);
  writeFileSync(join(output, "holds.gz"), packDirectory(join(scratch, "holds")));
  const photos = await listPhotos(join(scratch, "albums"));
  writeFileSync(join(output, "albums.json"), `${JSON.stringify(photos)}\n`);
  writeFileSync(join(output, "albums.gz"), packDirectory(join(scratch, "albums")));
  await makeLevel5(join(scratch, "level-5"), output);
  await makeLevel6(join(scratch, "level-6"), output);
  await makeLevel7(join(scratch, "level-7"), output);
  writeNotes(join(scratch, "notes"));
  await searchNotes(join(scratch, "notes"));
  writeFileSync(join(output, "notes.gz"), packDirectory(join(scratch, "notes")));
} finally {
  rmSync(scratch, { recursive: true, force: true });
}

/** A node that was killed: its snapshot and log, its exports, and its tree. */
async function makeNode(): Promise<void> {
  const settings = {
    storage: { segmentBytes: 65_536 },
    limits: { maxEntryBytes: 32_768 },
    log: { level: "info" },
  };
  const directory = join(scratch, "cluster");
  const cluster = await startCluster({ directory, nodeCount: 1, settings });
  const [node] = cluster.nodes;
  if (node === undefined) {
    throw new Error("no node");
  }
  const raft = new RaftClient({ endpoints: [node] });
  const kv = new KvClient(raft, { groupId: 1 });
  const careful = new KvClient(raft, { groupId: 1, session: true });
  await kv.put("app/db/host", "10.0.0.5");
  await kv.put("app/db/port", "5432");
  await kv.put("app/texts/zeros", "007");
  await kv.put("app/texts/lines", "first\nsecond\n");
  await kv.put("app/texts/empty", "");
  await kv.put("app/names/Grüße 你好", "📦");
  await kv.mkdir("app/empty");
  await careful.put("app/once", "1");
  await kv.batchPut([
    { key: "app/flags/a", value: "true" },
    { key: "app/flags/b", value: "no" },
  ]);
  for (let version = 1; version <= 200; version++) {
    await kv.put("app/counter", String(version));
  }
  await runDt(cluster, "cluster", "snapshot");
  await kv.cas("app/db/port", { value: "5432" }, "5433");
  await kv.delete("app/flags/b");
  await careful.put("app/once", "2");
  for (const format of ["yaml", "json"]) {
    const text = await runDt(cluster, "kv", "export", "-", "--format", format);
    writeFileSync(join(output, `export.${format}`), text);
  }
  await kv.put("blob", Buffer.from([0, 255, 1, 254]));
  writeFileSync(join(output, "tree.json"), `${JSON.stringify(await readTree(kv), null, 1)}\n`);
  await raft.close();
  await node.kill("SIGKILL");
  writeFileSync(join(output, "node.gz"), packDirectory(node.dataDir));
  await cluster.close();
}

/** Many groups whose last entries are in the journal only. */
function makeGroups(): void {
  const directory = join(scratch, "groups");
  const { stdout, signal } = spawnSync(process.execPath, [GROUPS, directory], { encoding: "utf8" });
  if (signal !== "SIGKILL") {
    throw new Error(`the program of many groups ended by ${String(signal)}`);
  }
  writeFileSync(join(output, "groups.json"), stdout);
  writeFileSync(join(output, "groups.gz"), packDirectory(directory));
}

async function makeRecording(): Promise<void> {
  const file = join(output, "calls.recording");
  rmSync(file, { force: true });
  const recorder = await TrafficRecorder.create(file, { recordMetadata: true });
  const writeText = (writer: ByteWriter, text: string): void => writer.utf8(text);
  const readText = (body: Buffer, start: number, end: number): string =>
    body.toString("utf8", start, end);
  const server = new RpcServer({}, { interceptors: [recorder] });
  server.commands.on(256, (request, body, start, end) => {
    request.reply(writeText, `${readText(body, start, end)}!`);
  });
  const address = await server.listen({ host: "127.0.0.1", port: 0 });
  const client = new RpcClient({ address });
  await client.connect();
  for (const text of ["one", "two", "three"]) {
    await client.request(256, text, { timeoutMs: 5000, metadata: { text } });
  }
  await client.close();
  await server.close();
  await recorder.close();
}
