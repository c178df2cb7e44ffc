import { rmSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "@dt/raft/testing/internal";
import { connect, defineService, serve } from "@dt/service";
import { STEADY, TIMEOUT_MS, until } from "@dt/test-kit";
import { expect, test } from "vitest";
import * as z from "zod";
import { selfSignedCertificate } from "../certificate.ts";
import { fillDisk, mountSmallDisk } from "./small-disk.ts";

const Blobs = defineService({
  name: "blobs",
  database: "sqlite",
  migrations: ["CREATE TABLE blobs (id INTEGER PRIMARY KEY, bytes)"],
  methods: ({ write, read }) => ({
    add: write(z.int(), (db, size) => {
      try {
        return db.run`INSERT INTO blobs (bytes) VALUES (zeroblob(${size}))`.lastInsertRowid;
      } catch {
        return "a fault of the machine became a result";
      }
    }),
    count: read((db) => db.get`SELECT count(*) AS count FROM blobs`?.["count"]),
  }),
});

test("a service with SQLite and TLS survives a full disk", async (context) => {
  const disk =
    mountSmallDisk("tmpfs", 200 << 20) ??
    context.skip("a small file system cannot be mounted here");
  const [port = 0] = await freePorts(1);
  const { cert, key } = await selfSignedCertificate();
  const tls = { ca: cert };
  const errors: string[] = [];
  await using node = await serve(Blobs, {
    members: `127.0.0.1:${port}`,
    dataDir: join(disk, "data"),
    group: STEADY,
    logger: { debug() {}, info() {}, warn() {}, error: (_, message) => void errors.push(message) },
    security: {
      serverOptions: { tls: { cert, key } },
      clientOptions: { tls },
      isMember: () => true,
      isAdmin: () => true,
      hasAllPermissions: () => true,
    },
  });
  await using blobs = await connect(Blobs, node.endpoint, { tls, timeoutMs: TIMEOUT_MS });
  const add = (size: number) => blobs.add(size).catch((error: unknown) => error);
  expect(await add(1)).toBe(1);

  // A write that is larger than the free space fails in its run on the leader.
  fillDisk(join(disk, "other"), 20 << 20);
  expect(await add(40 << 20)).toMatchObject({ code: "DT_RAFT_NO_SPACE", mayHaveExecuted: false });
  expect(await blobs.count()).toBe(1);
  rmSync(join(disk, "other"), { recursive: true });
  await expect.poll(() => add(40 << 20)).toBe(2);
  await expect.poll(() => add(1)).toBe(3);
  expect(errors).toContain("method failed");

  // A disk that fills gradually rejects writes early, so linearizable reads continue.
  fillDisk(join(disk, "other"), 2 << 20);
  const rejection = await until(async () => {
    const result = await add(0);
    return typeof result === "number" ? null : result;
  });
  expect(rejection).toMatchObject({ code: "DT_RAFT_NO_SPACE", mayHaveExecuted: false });
  expect(await blobs.count()).toBeGreaterThanOrEqual(3);
});
