import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Member } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { createProject } from "../guides/project.ts";
import { CURRENT } from "../guides/sources.ts";
import { readGuide } from "../guides/walkthroughs.ts";
import { stepsOf } from "../guides/steps.ts";

const HOST = "127.0.0.1";
const IDS = [1, 2, 3, 4];
/** Fast elections and constant compaction, so that a member that was away needs a snapshot. */
const SETTINGS = `log: data.log(GROUP, { segmentBytes: 8192, dropDelayMs: 0 }),
  options: { heartbeatMs: 100, electionTimeoutMinMs: 600, electionTimeoutMaxMs: 1200,
    snapshotEveryEntries: 50, snapshotTailEntries: 0, tailBytes: 1 },`;

/** The ledger servers of the raft guide. They reach each other through proxies, and clients reach them directly. */
export class LedgerCluster {
  /** What each node has printed. */
  readonly output: Map<number, string> = new Map();
  readonly #scratch = mkdtempSync(join(tmpdir(), "dt-ledger-"));
  readonly #project = join(this.#scratch, "project");
  readonly #processes = new Map<number, ChildProcess>();
  readonly #proxies: Server[] = [];
  readonly #links = new Map<Socket, readonly number[]>();
  #ports: number[] = [];
  #isolated = 0;

  async install(): Promise<void> {
    const ports = await freePorts(IDS.length * (IDS.length + 1));
    this.#ports = ports.splice(0, IDS.length);
    createProject(this.#project, this.#scratch);
    for (const step of stepsOf(readGuide(CURRENT, "docs/guides/raft-database.md"))) {
      if (step.kind === "save") {
        writeFileSync(join(this.#project, step.file), step.text);
      }
    }
    this.#edit("protocol.ts", "7300 + nodeId", `${JSON.stringify(this.#ports)}[nodeId - 1]`);
    this.#edit("ledger-server.ts", "log: data.log(GROUP),", SETTINGS);
    this.#edit("ledger-server.ts", '"warn"', '"info"');
    for (const from of IDS) {
      const routes = IDS.map((to) => [
        this.member(to).port,
        this.#proxy(from, to, ports.pop() as number),
      ]);
      const preload = `import { Socket } from "node:net";
        const routes = new Map(${JSON.stringify(routes)});
        const { connect } = Socket.prototype;
        Socket.prototype.connect = function (...args) {
          const [options, listener] = args.flat();
          return connect.call(this, { ...options, port: routes.get(options.port) }, listener);
        };`;
      writeFileSync(join(this.#project, `routes-${from}.js`), preload);
    }
  }

  member(nodeId: number): Member {
    return { nodeId, host: HOST, port: this.#ports[nodeId - 1] as number };
  }

  databaseOf(id: number): string {
    return join(this.#project, `ledger/${id}/ledger.db`);
  }

  start(id: number): Promise<void> {
    const args = ["--import", `./routes-${id}.js`, "ledger-server.ts", String(id)];
    const child = spawn(process.execPath, args, { cwd: this.#project });
    this.#processes.set(id, child);
    return new Promise((resolve, reject) => {
      const onData = (chunk: Buffer): void => {
        this.output.set(id, `${this.output.get(id) ?? ""}${chunk.toString()}`);
        if (chunk.includes("is ready")) {
          resolve();
        }
      };
      child.stdout.on("data", onData);
      child.stderr.on("data", onData);
      child.on("exit", () => reject(new Error(this.output.get(id))));
    });
  }

  async kill(id: number): Promise<void> {
    const child = this.#processes.get(id) as ChildProcess;
    assert.ok(child.kill("SIGKILL"), `node ${id} has exited:\n${this.output.get(id)}`);
    await once(child, "exit");
  }

  /** Cuts a node off from the others. 0 ends the partition. */
  isolate(id: number): void {
    this.#isolated = id;
    for (const [socket, ends] of this.#links) {
      if (ends.includes(id)) {
        socket.destroy();
      }
    }
  }

  close(): void {
    this.#processes.forEach((child) => child.kill("SIGKILL"));
    this.#proxies.forEach((proxy) => proxy.close());
    rmSync(this.#scratch, { recursive: true, force: true, maxRetries: 10 });
  }

  #edit(name: string, before: string, after: string): void {
    const path = join(this.#project, name);
    const text = readFileSync(path, "utf8");
    assert.ok(text.includes(before), `${name} lacks ${before}`);
    writeFileSync(path, text.replace(before, after));
  }

  #proxy(from: number, to: number, port: number): number {
    const proxy = createServer({ noDelay: true }, (near) => {
      if (from === this.#isolated || to === this.#isolated) {
        near.destroy();
        return;
      }
      const far = connect({ host: HOST, port: this.member(to).port, noDelay: true });
      const end = (): void => {
        this.#links.delete(near.destroy());
        far.destroy();
      };
      this.#links.set(near, [from, to]);
      near.on("error", end).on("close", end).pipe(far);
      far.on("error", end).on("close", end).pipe(near);
    });
    this.#proxies.push(proxy.listen(port, HOST));
    return port;
  }
}
