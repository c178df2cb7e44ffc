import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { needs } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { describe, test } from "vitest";
import { compareWithRedis } from "../src/peers/compare-redis.ts";
import { REDIS_PROGRAM, RedisTarget, redisVersion } from "../src/peers/redis-target.ts";
import { prepareLoad, type Store } from "../src/peers/store-load.ts";

const version: string | null = redisVersion(REDIS_PROGRAM);

describe("comparison with a real redis-server", needs("redis-server", version !== null), () => {
  test.each(["put", "get"] as const)("%ss have no errors and leave no data", async (op) => {
    const directory = scratchDirectory();
    const { workload, config, ours, peer } = await compareWithRedis({
      op,
      valueSize: 1024,
      inFlight: 32,
      keys: 600,
      seconds: 0.3,
      rounds: 1,
      joinPuts: op === "put",
      redisServer: REDIS_PROGRAM,
      peerVersion: version ?? "",
      directory,
      nodeFlags: [],
    });
    assert.equal(workload, `kv ${op}`);
    assert.match(String(config["peerVersion"]), /^\d+\.\d+/u);
    assert.equal(config["peerConnections"], op === "put" ? 3 : 1);
    assert.deepEqual([ours.errors, peer.errors], [0, 0]);
    assert.deepEqual(readdirSync(directory), []);
  });

  test("returns a value byte for byte, and calls fail after the server exits", async () => {
    const redis = await RedisTarget.open(REDIS_PROGRAM, 2, scratchDirectory());
    try {
      const value = Buffer.from([0xff, 0, 13, 10]);
      await redis.connectionOf(0).set("a", value);
      assert.deepEqual(await redis.connectionOf(1).get("a"), value);
      assert.equal(await redis.connectionOf(1).get("b"), null);
      const [pid] = redis.pids;
      assert.ok(pid !== undefined && pid > 0);
      process.kill(pid, "SIGKILL");
      await assert.rejects(async () => {
        for (;;) {
          await redis.connectionOf(0).get("a");
        }
      });
    } finally {
      await redis.close();
    }
  });
});

test.each([
  ["is missing", "no-such-redis-server", /did not become ready.*ENOENT/u],
  ["exits immediately", process.execPath, /did not become ready.*--bind/u],
])("reports the reason and leaves no data when the server %s", async (_name, program, reason) => {
  const directory = scratchDirectory();
  assert.equal(redisVersion(program), null);
  await assert.rejects(RedisTarget.open(program, 1, directory), reason);
  assert.deepEqual(readdirSync(directory), []);
});

test("prefills every key for gets, and fails a get that returns an incomplete value", async () => {
  const lengths = new Map<string, number>();
  const store: Store<number | null> = {
    put: (_slot, key, value) => Promise.resolve(lengths.set(key, value.length)),
    get: (_slot, key) => Promise.resolve(lengths.get(key) ?? null),
    lengthOf: (length) => length,
  };
  const get = await prepareLoad(store, "get", 501, 16);
  assert.equal(lengths.size, 501);
  await get(0);
  for (const key of lengths.keys()) {
    lengths.set(key, 15);
  }
  await assert.rejects(get(0), /15 bytes instead of 16/u);
  lengths.clear();
  await assert.rejects(get(0), /no bytes/u);
});
