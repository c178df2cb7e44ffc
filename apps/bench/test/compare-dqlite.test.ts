import { readdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { needs } from "@dt/test-kit";
import { expect, test } from "vitest";
import { createScratch } from "../src/harness/scratch.ts";
import { compareWithDqlite, hasDqlite } from "../src/peers/compare-dqlite.ts";

test(
  "the comparison with dqlite measures both sides and leaves no data",
  needs("dqlite-benchmark", hasDqlite()),
  async () => {
    using scratch = createScratch(tmpdir());
    const { ours, peer } = await compareWithDqlite({
      valueSize: 256,
      inFlight: 8,
      peerInFlight: 1,
      seconds: 2,
      rounds: 1,
      directory: scratch.path,
      nodeFlags: [],
    });
    expect(Math.min(ours.opsPerSec, ours.p50Us, peer.opsPerSec, peer.p50Us)).toBeGreaterThan(0);
    expect(ours.errors).toBe(0);
    expect(readdirSync(scratch.path)).toEqual([]);
  },
);
