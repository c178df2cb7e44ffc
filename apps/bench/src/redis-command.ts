import { Option } from "commander";
import type { Command } from "commander";
import { EXIT_MISSING, common, flags, positive, valueBytes } from "./command-options.ts";
import type { Common } from "./command-options.ts";
import { compareWithRedis } from "./compare-redis.ts";
import type { CompareRedisOptions } from "./compare-redis.ts";
import { formatComparison } from "./comparison.ts";
import { REDIS_PROGRAM, redisMissing, redisVersion } from "./redis-target.ts";
import { STORE_OPERATIONS } from "./store-load.ts";

type RedisFlags = Common & Omit<CompareRedisOptions, "peerVersion" | "directory" | "nodeFlags">;

export function compareRedisCommand(): Command {
  return common("redis", "the same writes or reads against Redis, in turn; both sync", 2000)
    .addOption(new Option("--op <op>", "operation").choices([...STORE_OPERATIONS]).default("put"))
    .option("--value-size <bytes>", "bytes of a value", valueBytes, 256)
    .option("--keys <n>", "different keys", positive, 100_000)
    .option("--rounds <n>", "rounds of each side; the median counts", positive, 3)
    .option("--no-join-puts", "dt's client sends each put with a request of its own")
    .option(
      "--connections <n>",
      "to Redis; default: one for each 16 KiB of requests under way, up to 16",
      positive,
    )
    .option("--redis-server <path>", "the program of Redis", REDIS_PROGRAM)
    .action(async (options: RedisFlags) => {
      const peerVersion = redisVersion(options.redisServer);
      if (peerVersion === null) {
        process.stderr.write(`${redisMissing(options.redisServer)}\n`);
        process.exitCode = EXIT_MISSING;
        return;
      }
      const comparison = await compareWithRedis({
        ...options,
        peerVersion,
        directory: options.dir,
        nodeFlags: flags(options),
      });
      process.stdout.write(`${formatComparison(comparison, options.output)}\n`);
    });
}
