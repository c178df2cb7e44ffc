import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { TIMEOUT_MS } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { Child } from "./child-process.ts";
import { APPEND, type Page, READ, RETAIN } from "./retaining-commands.ts";

const INITIAL_MEMBERS = 3;

/** Processes whose group retains its log, and a client for them. */
class Nodes {
  readonly #directory: string;
  readonly #ports: readonly number[];
  readonly #children = new Map<number, Child>();
  readonly client: RaftClient;
  readonly admin: RaftAdmin;
  /** The acknowledged payloads, by index. */
  readonly texts: string[] = [];

  constructor(directory: string, ports: readonly number[]) {
    this.#directory = directory;
    this.#ports = ports;
    this.client = new RaftClient({
      endpoints: ports.map((port) => ({ host: "127.0.0.1", port })),
      timeoutMs: TIMEOUT_MS,
    });
    this.admin = new RaftAdmin(this.client, 1);
  }

  member(nodeId: number) {
    return { nodeId, host: "127.0.0.1", port: this.#ports[nodeId - 1] ?? 0 };
  }

  async start(...ids: number[]): Promise<void> {
    await Promise.all(
      ids.map(async (id) => {
        const args = [join(this.#directory, String(id)), String(id), String(INITIAL_MEMBERS)];
        const child = new Child("retaining-node.js", [...args, ...this.#ports.map(String)]);
        this.#children.set(id, child);
        await child.untilLines(1);
        expect(child.lines).toEqual(["ready"]);
      }),
    );
  }

  async kill(id: number): Promise<void> {
    await this.#children.get(id)?.kill();
    this.#children.delete(id);
  }

  async close(): Promise<void> {
    await this.client.close();
    await Promise.all([...this.#children.keys()].map((id) => this.kill(id)));
  }

  async append(count: number): Promise<void> {
    await Promise.all(
      Array.from({ length: count }, async (_, i) => {
        const text = `${this.texts.length} ${i} `.padEnd(500, "-");
        this.texts[await this.#call(APPEND, Buffer.from(text))] = text;
      }),
    );
  }

  async retain(index: number): Promise<void> {
    const mark = numberOf(index);
    this.texts[await this.#call(RETAIN, mark)] = mark.toString("latin1");
  }

  /** Reads from the leader page by page, starting at `index`, as a consumer does. */
  async read(index: number): Promise<string[]> {
    const texts: string[] = [];
    for (let next = index; ;) {
      const page: Page = await this.client.call(
        READ,
        1,
        (writer, bytes: Buffer) => writer.range(bytes, 0, bytes.length),
        numberOf(next),
        (body, start, end) => JSON.parse(body.toString("utf8", start, end)) as Page,
        { idempotent: true },
      );
      if (page.nextIndex === next) {
        return texts;
      }
      texts.push(...page.texts);
      next = page.nextIndex;
    }
  }

  #call(command: number, body: Buffer): Promise<number> {
    return this.client.call(
      command,
      1,
      (writer, bytes: Buffer) => writer.range(bytes, 0, bytes.length),
      body,
      (reply, start) => reply.readUInt32BE(start),
    );
  }
}

function codeOf(error: { readonly remoteCode?: string }): string {
  return error.remoteCode ?? "";
}

function numberOf(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

test("S20 a lagging member and a new member have every retained entry after the other members are gone", async () => {
  const directory = await mkdtemp(join(tmpdir(), "retained-log-"));
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  const nodes = new Nodes(directory, await freePorts(4));
  onTestFinished(() => nodes.close());
  await nodes.start(1, 2, 3);
  await nodes.append(100);
  const { leaderId } = await nodes.admin.status();
  const lagging = leaderId === 3 ? 2 : 3;
  await nodes.kill(lagging);
  for (let i = 0; i < 5; i++) {
    await nodes.append(100);
  }
  const mark = 350;
  await nodes.retain(mark);
  // The first index advances once the group needs only the files from a snapshot before the mark.
  await expect
    .poll(() => nodes.read(1).then(() => "", codeOf), { timeout: 60_000 })
    .toBe("DT_RAFT_COMPACTED");
  await nodes.start(lagging, 4);
  const voters = [lagging, 4].map((id) => nodes.member(id));
  // The change is rejected until the lagging member responds again.
  const change = (): Promise<void> => nodes.admin.changeMembers({ voters, observers: [] });
  await expect.poll(() => change().then(() => "done", codeOf), { timeout: 60_000 }).toBe("done");
  for (const id of [1, 2, 3].filter((each) => each !== lagging)) {
    await nodes.kill(id);
  }
  await nodes.append(1);
  const retained = nodes.texts.slice(mark).filter((text) => text !== undefined);
  expect(await nodes.read(mark)).toEqual(retained);
  // The other of the two members has them too.
  const { leaderId: first } = await nodes.admin.status();
  const other = first === 4 ? lagging : 4;
  expect(await nodes.admin.transferLeadership(other)).toBe(other);
  expect(await nodes.read(mark)).toEqual(retained);
});
