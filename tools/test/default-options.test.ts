import { globSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import * as fc from "fast-check";
import { expect, test } from "vitest";

type Options = Record<string, unknown>;
type Resolve = (...args: unknown[]) => Options;

interface Usage {
  /** The arguments that come before and after the options. */
  readonly before?: readonly unknown[];
  readonly after?: readonly unknown[];
  /** Options without a default. */
  readonly required?: Options;
  /** Fields of the result that are not options. */
  readonly derived?: readonly string[];
  /** Valid values that differ from the defaults. */
  readonly samples: Options;
}

const USAGES: Readonly<Record<string, Usage>> = {
  "codec resolveFrameDecoderOptions": {
    required: { maxFrameBytes: 9, minFrameBytes: 1 },
    samples: {},
  },
  "codec resolveSlabPoolOptions": { samples: { slabBytes: 10, debug: true } },
  "fiber resolveDispatcherOptions": {
    required: { clock: { setTimer() {} } },
    samples: { turnBudget: 5 },
  },
  "fiber resolveGroupOptions": { samples: { priority: 0 } },
  "kv resolveKvServerOptions": { samples: { maxWatches: 5, joinPuts: true } },
  "mq resolveClientOptions": { before: [{ call() {} }], samples: { groupId: 5 } },
  "mq resolveConsumerOptions": { before: [["t"]], samples: { from: "earliest", partitions: [1] } },
  "mq resolveGroupOptions": { before: ["g", ["t"]], samples: { commitEveryMs: 0 } },
  "mq resolvePartitionOptions": { samples: { retentionMs: null, maxBatchBytes: 2048 } },
  "mq resolveProducerOptions": {
    after: [{ names: [] }],
    derived: ["codec"],
    samples: { idempotent: false },
  },
  "mq resolveWorkerOptions": {
    before: ["q", ["t"]],
    derived: ["onOutage", "onFailure"],
    samples: { tags: ["a"] },
  },
  "raft resolveGroupOptions": { samples: { preVote: false, snapshotKeep: 5 } },
  "raft-log-file resolveFileLogOptions": { samples: { durability: "os", retainMs: 5 } },
  "raft-log-file resolveSnapshotStoreOptions": { samples: { retain: 5 } },
  "rpc resolveClientOptions": { required: { address: { path: "s" } }, samples: { maxStreams: 0 } },
  "rpc resolveServerOptions": { samples: { maxConnections: 5, identity: { role: "r" } } },
};

const packages = fileURLToPath(new URL("../../../packages/", import.meta.url));
const load = createRequire(import.meta.url) as (file: string) => Record<string, Resolve>;

/** Every function named resolve...Options in the sources of the packages, by package and name. */
const resolvers = new Map<string, Resolve>(
  globSync("*/src/**/*.ts", { cwd: packages }).flatMap((file) => {
    const text = readFileSync(join(packages, file), "utf8");
    const built = join(packages, file.replace("/src/", "/dist/src/").replace(/ts$/u, "js"));
    return [...text.matchAll(/^export function (resolve\w+Options)\(/gmu)].map(
      ([, name = ""]) => [`${file.split("/")[0]} ${name}`, load(built)[name] as Resolve] as const,
    );
  }),
);

test("the table covers every resolver", () => {
  expect([...resolvers.keys()].toSorted()).toEqual(Object.keys(USAGES).toSorted());
});

test.each(Object.entries(USAGES))("%s treats undefined as the default", async (name, usage) => {
  const { before = [], after = [], required = {}, derived = [], samples } = usage;
  const resolve = (options: Options): Options =>
    (resolvers.get(name) as Resolve)(...before, { ...options, ...required }, ...after);
  const defaults = resolve({});
  const names = Object.keys(defaults).filter((key) => !derived.includes(key));
  await fc.assert(
    fc.property(fc.subarray(names), (unset) => {
      const withUndefined = { ...samples };
      const without = { ...samples };
      for (const key of unset) {
        withUndefined[key] = undefined;
        delete without[key];
      }
      const resolved = resolve(withUndefined);
      expect(resolved).toStrictEqual(resolve(without));
      for (const key of unset) {
        expect(resolved[key]).toStrictEqual(defaults[key]);
      }
    }),
    { examples: [[names]] },
  );
  expect(resolve(samples)).toMatchObject(samples);
  expect(() => resolve({ colour: "red" })).toThrow("colour");
});
