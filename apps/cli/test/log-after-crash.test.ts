import { createHash } from "node:crypto";
import { lstatSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { BatchBuilder, EntryType, RaftServer } from "@dt/raft";
import { adoptCopy, DataDirectory, nodeFileSystem, type FileLog } from "@dt/raft-log-file";
import { readIdentity } from "@dt/raft-log-file/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { CliExit } from "../src/exit-code.ts";
import { packDirectory, unpackDirectory } from "./released/packed-directory.ts";
import { SummingMachine } from "./released/summing-machine.ts";
import { dt } from "./run-dt.kit.ts";

const RELEASED = new URL("../../test/released/a21dfb20/", import.meta.url);
const SELF = { nodeId: 1, host: "127.0.0.1", port: 7001 };
const MEMBERS = [1, 2, 3].flatMap((id) => ["--start", `${id}=127.0.0.1:700${id}`]);
const RECOVER = ["--keep", "1=127.0.0.1:7001", ...MEMBERS];
const CONFIRM = ["--confirm", "node 2, node 3 will never start again"];
const GROUP = 2;

/** A data directory after a crash. */
interface Crashed {
  readonly packed: Buffer;
  /** One sum per group, starting at group 1. */
  readonly sums: readonly number[];
  /** Matches the only files that contain the last entries. */
  readonly place: RegExp;
}

const root = scratchDirectory(afterAll);
let count = 0;
const crashed = new Map<string, Crashed>();
let liveDump = "";

beforeAll(async () => {
  const { sums } = JSON.parse(readFileSync(new URL("bundles.json", RELEASED), "utf8")) as Crashed;
  const packed = readFileSync(new URL("bundles.gz", RELEASED));
  crashed.set("bundles", { packed, sums, place: /^bundles\/log\/.*\.log$/u });
  crashed.set("the journal", await crashWithJournal());
});

function amount(value: number): Buffer {
  const payload = Buffer.alloc(4);
  payload.writeInt32BE(value);
  return payload;
}

/** Appends each payload in a separate flush. */
async function append(log: FileLog, payloads: readonly Buffer[]): Promise<number[]> {
  const chains = [(await log.open()).lastChain];
  for (const payload of payloads) {
    const builder = new BatchBuilder(4096);
    builder.add(EntryType.normal, 0, payload, 0, payload.length);
    const batches = builder.seal(chains.length, 1, 1, chains.at(-1) ?? 0);
    const hardState = chains.length === 1 ? { term: 1, vote: 0, commitIndex: 0 } : null;
    const write = { io: { term: 1, sequence: 0 }, hardState, reset: null, truncateFrom: 0 };
    await new Promise<void>((resolve, reject) => {
      log.write({ ...write, batches }, (error) => (error === null ? resolve() : reject(error)));
    });
    chains.push(batches.at(-1)?.chain ?? 0);
  }
  return chains;
}

async function crashWithJournal(): Promise<Crashed> {
  const path = join(root, "running");
  const journal = { hotFlushes: 1, fileBytes: 1 << 20 };
  const data = await DataDirectory.open({ path, clusterId: "crash", nodeId: 1 }, { journal });
  const sums: number[] = [];
  for (const groupId of [1, 2, 3]) {
    const values = Array.from({ length: 10 }, (_, at) => 0x5a000000 + 100 * groupId + at);
    await append(data.log(groupId, { segmentBytes: 65_536 }), values.map(amount));
    const machine = new SummingMachine();
    sums.push(values.map((value) => machine.add(value)).at(-1) ?? 0);
  }
  liveDump = (await dt(["log", "dump", path, "--group", "2", "-o", "json"])).stdout;
  const packed = packDirectory(path);
  await data.close();
  return { packed, sums, place: /^journal-0$/u };
}

async function unpack({ packed }: Crashed): Promise<string> {
  const path = join(root, String(count++));
  unpackDirectory(packed, path);
  await adoptCopy(path);
  return path;
}

function filesIn(path: string): string[] {
  const names = readdirSync(path, { recursive: true, encoding: "utf8" });
  return names.filter((name) => lstatSync(join(path, name)).isFile()).toSorted();
}

/** Lists every file with its content, mode and modification time. */
function fingerprint(path: string): string[] {
  const names = ["", ...readdirSync(path, { recursive: true, encoding: "utf8" })];
  return names.toSorted().map((name) => {
    const stats = lstatSync(join(path, name), { bigint: true });
    const content = stats.isFile() ? readFileSync(join(path, name)) : "";
    return `${name} ${stats.mode} ${stats.ctimeNs} ${createHash("sha1").update(content).digest("hex")}`;
  });
}

function filesWith(path: string, bytes: Buffer): string[] {
  return filesIn(path).filter((name) => readFileSync(join(path, name)).includes(bytes));
}

interface Dumped {
  readonly type: string;
  readonly payloadBase64: string;
  readonly file: string;
  readonly offset: number;
}

function payloadsIn(lines: string): Buffer[] {
  return lines
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => JSON.parse(line) as Dumped)
    .filter(({ type }) => type === "normal")
    .map(({ payloadBase64 }) => Buffer.from(payloadBase64, "base64"));
}

function sumOf(payloads: readonly Buffer[]): number {
  const machine = new SummingMachine();
  payloads.forEach((payload) => machine.add(payload.readInt32BE()));
  return machine.sum;
}

async function dump(path: string, groupId: number): Promise<Buffer[]> {
  return payloadsIn(
    (await dt(["log", "dump", path, "--group", `${groupId}`, "-o", "json"])).stdout,
  );
}

/** Flips a bit in the last occurrence of `bytes` in a file. */
function damage(path: string, name: string, bytes: Buffer): Buffer {
  const content = readFileSync(join(path, name));
  const at = content.lastIndexOf(bytes);
  expect(at).toBeGreaterThan(0);
  content.writeUInt8(content.readUInt8(at) ^ 1, at);
  writeFileSync(join(path, name), content);
  return content.subarray(at - 16, at + bytes.length);
}

/** Corrupts an entry of `GROUP` that is in no segment and is followed by later writes. Returns the corrupt bytes. */
async function damageNewEntry(path: string, fixture: Crashed): Promise<Buffer> {
  const clean = await unpack(fixture);
  await dt(["log", "repair", clean, "--yes"]);
  const { stdout } = await dt(["log", "dump", clean, "--group", `${GROUP}`, "-o", "json"]);
  const { file, offset } = JSON.parse(stdout.trim().split("\n").at(-3) ?? "") as Dumped;
  const record = readFileSync(file).subarray(offset, offset + 44);
  const names = filesWith(path, record);
  expect(names).toEqual([expect.stringMatching(fixture.place)]);
  return damage(path, names[0] ?? "", record.subarray(16));
}

/** Starts the groups as a single-node cluster and returns the applied sums. */
async function startSingleNode(path: string, groupCount: number): Promise<number[]> {
  const { clusterId = "" } = (await readIdentity(nodeFileSystem, path)) ?? {};
  const data = await DataDirectory.open({ path, clusterId, nodeId: 1 });
  const server = new RaftServer({ clusterId, nodeId: 1, members: [SELF], stores: data.peers });
  const start = async (groupId: number): Promise<number> => {
    const stateMachine = new SummingMachine();
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const hooks = { onLeading: resolve, onFailed: reject };
    const group = await server.addGroup({
      groupId,
      stateMachine,
      log: data.log(groupId),
      ...hooks,
    });
    await promise;
    expect(group.configuration).toMatchObject({ voters: [1], removed: [2, 3] });
    return stateMachine.sum;
  };
  try {
    return await Promise.all(Array.from({ length: groupCount }, (_, at) => start(at + 1)));
  } finally {
    await server.close();
    await data.close();
  }
}

describe.each(["the journal", "bundles"])("after a crash with entries only in %s", (name) => {
  const fixture = (): Crashed => crashed.get(name) as Crashed;

  test.each(["intact", "damaged"])("read-only commands do not modify %s data", async (state) => {
    const path = await unpack(fixture());
    if (state === "damaged") {
      await damageNewEntry(path, fixture());
    }
    const before = fingerprint(path);
    for (const [command = "", ...flags] of [
      ["dump", "--group", `${GROUP}`],
      ["verify"],
      ["adopt"],
      ["repair"],
      ["repair", "--dry-run"],
      ["repair", "--keep-whole"],
      ["repair", "--keep-whole", "--confirm", "yes"],
      ["recover", ...RECOVER],
      ["recover", ...RECOVER, "--group", `${GROUP}`],
      ["recover", ...RECOVER, "--confirm", "node 2 will never start again"],
    ]) {
      const { stdout } = await dt(["log", command, path, ...flags]);
      expect(stdout).not.toBe("");
      expect([command, flags, fingerprint(path)]).toEqual([command, flags, before]);
    }
  });

  test("dump and verify show every entry", async () => {
    const path = await unpack(fixture());
    const payloads = await dump(path, GROUP);
    expect(sumOf(payloads)).toBe(fixture().sums[GROUP - 1]);
    const verified = await dt(["log", "verify", path, "-o", "json"]);
    expect(verified.code).toBe(CliExit.ok);
    const plan = await dt(["log", "repair", path, "-o", "json"]);
    const done = await dt(["log", "repair", path, "--yes", "-o", "json"]);
    expect(JSON.parse(plan.stdout)).toEqual({ ...JSON.parse(done.stdout), isDone: false });
    expect((await dt(["log", "verify", path, "-o", "json"])).stdout).toBe(verified.stdout);
  });

  test("dump, verify and repair report corruption in those entries", async () => {
    const path = await unpack(fixture());
    await damageNewEntry(path, fixture());
    const dumped = await dt(["log", "dump", path, "--group", `${GROUP}`]);
    expect(dumped.code).toBe(CliExit.failed);
    expect(dumped.stderr).toContain("DT_LOG_CORRUPT");
    const verified = await dt(["log", "verify", path]);
    expect(verified.code).toBe(CliExit.failed);
    expect(verified.stdout).toMatch(/^ *2 .*DT_LOG_CORRUPT/mu);
    expect((await dt(["log", "repair", path])).stdout).toMatch(/^ *2 .* are corrupt/mu);
  });

  test("recover continues every group with all its entries", async () => {
    const path = await unpack(fixture());
    const { sums } = fixture();
    expect(await dt(["log", "recover", path, ...RECOVER, ...CONFIRM])).toMatchObject({ code: 0 });
    expect(await startSingleNode(path, sums.length)).toEqual(sums);
  });

  test("recover reports the corruption and keeps a copy of it, and the node starts", async () => {
    const path = await unpack(fixture());
    const { sums } = fixture();
    const payloads = await dump(path, GROUP);
    const damaged = await damageNewEntry(path, fixture());
    const done = await dt(["log", "recover", path, ...RECOVER, ...CONFIRM]);
    expect(done).toMatchObject({ code: CliExit.ok, stderr: "" });
    expect(done.stdout).toMatch(/^ *2 .*CORRUPT/mu);
    expect(filesWith(path, damaged)).not.toEqual([]);
    const started = await startSingleNode(path, sums.length);
    expect(started[GROUP - 1]).toBe(sumOf(payloads.slice(0, -3)));
  });
});

test("recover keeps all entries of groups whose status is missing or unreadable", async () => {
  const { sums } = crashed.get("the journal") as Crashed;
  const path = await unpack(crashed.get("the journal") as Crashed);
  rmSync(join(path, "1", "status"));
  writeFileSync(join(path, "2", "status"), "<unreadable>");
  const before = fingerprint(path);
  await dt(["log", "recover", path, ...RECOVER]);
  expect(fingerprint(path)).toEqual(before);
  expect(await dt(["log", "recover", path, ...RECOVER, ...CONFIRM])).toMatchObject({ code: 0 });
  expect(filesWith(path, Buffer.from("<unreadable>"))).not.toEqual([]);
  expect(await startSingleNode(path, sums.length)).toEqual(sums);
});

test("recover reports an incomplete result if a group of another program is unreadable", async () => {
  const path = await unpack(crashed.get("the journal") as Crashed);
  writeFileSync(join(path, "3", "log", "00000000000000000001.log"), "");
  const { code, stdout } = await dt(["log", "recover", path, ...RECOVER, ...CONFIRM]);
  expect(code).toBe(CliExit.failed);
  expect(stdout).toContain("incomplete: every group except 3 was recovered");
  expect(await startSingleNode(path, 2)).toEqual(crashed.get("the journal")?.sums.slice(0, 2));
});

test("dump shows the entries that a running node has only in its journal", () => {
  expect(sumOf(payloadsIn(liveDump))).toBe(crashed.get("the journal")?.sums[1]);
});

describe.each([
  ["recover", [...RECOVER, ...CONFIRM]],
  ["repair", ["--keep-whole", "--confirm", "group 2 loses all entries from 3 on"]],
])("%s of a log with corruption in an old segment", (command, flags) => {
  const payloads = Array.from({ length: 40 }, (_, at) => Buffer.alloc(500, `<entry ${at + 1}>`));

  /** Creates a data directory in which entry 3 of `GROUP` is corrupt. */
  async function stored(snapshotIndex: number, kind: string): Promise<string> {
    const path = join(root, String(count++));
    const data = await DataDirectory.open({ path, clusterId: "crash", nodeId: 1 });
    await append(data.log(1), [amount(1)]);
    const log = data.log(GROUP, { segmentBytes: 8192 });
    log.setIncarnation(5);
    const chains = await append(log, payloads);
    if (snapshotIndex > 0) {
      const snapshots = data.snapshots(GROUP);
      await snapshots.open();
      const place = { index: snapshotIndex, term: 1, chain: chains[snapshotIndex] ?? 0 };
      const members = { membership: Buffer.alloc(0), membershipIndex: 0 };
      const writer = await snapshots.create({ id: "a", ...place, timestampMs: 1, ...members });
      await writer.write(Buffer.from("<state>"));
      await writer.finish();
    }
    await data.close();
    const began = [1, 2, 3].map((nodeId) => ({ ...SELF, nodeId }));
    const entry = { kind, members: [1, 2, 3], state: "wanted", incarnation: 5 };
    const record = { entry, revision: 1, phase: "here", began };
    writeFileSync(join(path, `${GROUP}`, "group.json"), JSON.stringify(record));
    damage(path, filesWith(path, Buffer.from("<entry 3>"))[0] ?? "", Buffer.from("<entry 3>"));
    return path;
  }

  test.each([
    ["keeps the entries before it", 0, "tree", payloads.slice(0, 2)],
    ["keeps the entries after a snapshot that covers it", 20, "tree", payloads.slice(20)],
    ["keeps a partition's messages before it", 20, "partition", payloads.slice(0, 2)],
  ])("%s, and saves the rest", async (_, snapshotIndex, kind, kept) => {
    const path = await stored(snapshotIndex, kind);
    const done = await dt(["log", command, path, ...flags]);
    expect(done).toMatchObject({ code: CliExit.ok, stderr: "" });
    expect(await dt(["log", "verify", path])).toMatchObject({ code: CliExit.ok });
    expect(await dump(path, GROUP)).toEqual(kept);
    const [, saved = ""] = /saved in (.+)$/mu.exec(done.stdout) ?? [];
    const dropped = payloads.filter((each, at) => at !== 2 && !kept.includes(each));
    expect(dropped.filter((each) => filesWith(saved, each).length === 0)).toEqual([]);
    const hasSnapshot = (place: string): boolean =>
      filesWith(place, Buffer.from("<state>")).length > 0;
    expect([hasSnapshot(join(path, `${GROUP}`)), hasSnapshot(saved)]).toEqual([
      snapshotIndex > 0 && kind === "tree",
      kind === "partition",
    ]);
  });
});
