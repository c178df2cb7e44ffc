// `node:sqlite`. SQLite works on a real scratch file, and each commit replaces the simulated file atomically.
// A power loss can undo the commits since the last synced one. SQLite's own crash recovery is not simulated.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import * as real from "node:sqlite";
import { fileURLToPath } from "node:url";
import type { DiskDirectory } from "@dt/raft-log-file/internal";
import { current } from "../runtime/context.ts";

const SQLITE_FULL = 13;
/** Real syncs take no time in memory. */
const SCRATCH_ROOT = existsSync("/dev/shm") ? "/dev/shm" : tmpdir();

const connections: Database[] = [];
let scratch: string | null = null;

/** Closes all databases, and deletes their scratch files. Call it between runs. */
export function discardDatabases(): void {
  connections.splice(0).forEach((each) => each[Symbol.dispose]());
  if (scratch !== null) {
    rmSync(scratch, { recursive: true });
    scratch = null;
  }
}

/** Each process has its own copy, so a restart sees only the simulated file. */
function scratchCopy(path: string, isReadOnly: boolean): string {
  const { pid, host } = current();
  const { disk } = host;
  const file = isReadOnly || disk.find(path) !== undefined ? disk.file(path) : disk.create(path);
  scratch ??= mkdtempSync(join(SCRATCH_ROOT, "dt-cluster-sim-"));
  const copy = join(scratch, `${pid}-${file.number}`);
  if (!existsSync(copy)) {
    writeFileSync(copy, file.content());
  }
  return copy;
}

function requireSpace(): void {
  if (current().host.disk.isFull) {
    const error = new Error("database or disk is full");
    throw Object.assign(error, { code: "ERR_SQLITE_ERROR", errcode: SQLITE_FULL });
  }
}

class Database extends real.DatabaseSync {
  /** Null if the connection writes no file. */
  readonly #directory: DiskDirectory | null;
  readonly #name: string;

  constructor(location: string, options: real.DatabaseSyncOptions = {}) {
    const path = location.startsWith("file:") ? fileURLToPath(location) : location;
    const [isFile, isReadOnly] = [path !== ":memory:", options.readOnly === true];
    super(isFile ? scratchCopy(path, isReadOnly) : path, options);
    this.#directory = isFile && !isReadOnly ? current().host.disk.directory(dirname(path)) : null;
    this.#name = basename(path);
    connections.push(this);
  }

  override exec(sql: string): void {
    // All simulated processes would share this setting.
    if (!sql.startsWith("PRAGMA temp_store_directory")) {
      this.#execute(sql, () => super.exec(sql));
    }
  }

  override prepare(sql: string): real.StatementSync {
    const statement = super.prepare(sql);
    const run = statement.run.bind(statement);
    return Object.assign(statement, {
      run: (...values: real.SQLInputValue[]) => this.#execute(sql, () => run(...values)),
    });
  }

  /** Stores the committed state in the simulated file. As in WAL mode, a sync needs a change. */
  store(isSynced: boolean): void {
    const file = this.#directory?.names.get(this.#name);
    if (file === undefined || "names" in file || this.isTransaction) {
      return;
    }
    const content = Buffer.from((this as unknown as { serialize(): Uint8Array }).serialize());
    if (!content.equals(file.content())) {
      const next = file.clone();
      next.replace(content);
      this.#directory?.change((names) => names.set(this.#name, next));
      if (isSynced) {
        this.#directory?.sync();
      }
    }
  }

  #execute<T>(sql: string, work: () => T): T {
    const isSynced = sql.startsWith("PRAGMA synchronous = FULL;");
    if (isSynced || sql === "COMMIT") {
      requireSpace();
    }
    const result = work();
    this.store(isSynced);
    return result;
  }
}

/** Virtual time stops while the real thread pool copies the pages. */
async function backup(source: Database, path: string): Promise<number> {
  const process = current();
  // No other event has this random time.
  await new Promise<void>(
    (resolve) => void process.after(process.host.disk.latencyMs(true), resolve),
  );
  requireSpace();
  using target = new Database(path);
  const copying = real.backup(source, scratchCopy(path, false));
  let isDone = false;
  void Promise.allSettled([copying]).then(() => (isDone = true));
  await new Promise<void>((resolve) => {
    const poll = (): void => (isDone ? resolve() : void process.after(0, poll));
    poll();
  });
  target.store(true);
  return copying;
}

export const SQLITE: object = { DatabaseSync: Database, backup, constants: real.constants };
