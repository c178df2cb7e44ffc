import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { freePorts } from "@dt/raft/testing/internal";
import { needsPrograms } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, expect, onTestFinished, test } from "vitest";
import { connect, type Method, type Service } from "../src/index.ts";
import { TIMEOUT } from "./cluster.kit.ts";

const PROGRAM = fileURLToPath(new URL("node-process.kit.js", import.meta.url));

describe("a database", () => {
  test("completes a migration and a write that outlast the election timeout", async () => {
    const directory = scratchDirectory();
    const members = (await freePorts(3)).map((port) => `127.0.0.1:${port}`).join();
    for (const id of ["1", "2", "3"]) {
      const node = spawn(process.execPath, [PROGRAM, members, id, join(directory, id)]);
      onTestFinished(async () => void (node.kill("SIGKILL") && (await once(node, "exit"))));
    }
    await using slow = await connect<Service<{ add: Method<boolean, number> }>>(
      "slow",
      members,
      TIMEOUT,
    );
    expect([await slow.add(false), await slow.add(true), await slow.add(false)]).toEqual([1, 2, 3]);
  });

  test("reaches the disk when its store is synced", needsPrograms("strace"), async () => {
    const backend = new URL("../src/sqlite/sqlite-backend.js", import.meta.url);
    const script = `
      import { writeSync } from "node:fs";
      import { SqliteBackend } from "${backend.href}";
      const { store } = new SqliteBackend(process.argv[1]).attach({ save: () => "" });
      store.begin();
      store.commit(new Map());
      writeSync(2, "before\\n");
      store.sync();
      writeSync(2, "after\\n");`;
    const node = [process.execPath, "--input-type=module", "-e", script, scratchDirectory()];
    const { stderr } = await promisify(execFile)("strace", [
      "-y",
      "-e",
      "trace=fsync,fdatasync",
      ...node,
    ]);
    expect(stderr).toMatch(/before\n.*sync\(\d+<[^>]*state\.db-wal>\) += 0.*after\n/su);
  });
});
