import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import * as mq from "../src/index.ts";

it("exports these names and no others", () => {
  expect(Object.keys(mq).toSorted()).toEqual([
    "ConsumerGroups",
    "CoordinatorState",
    "DEFAULT_PARTITION_OPTIONS",
    "MAX_FETCH_PARTS",
    "MqClient",
    "MqCommand",
    "MqError",
    "PartOutcome",
    "PartitionHost",
    "PartitionState",
    "UnrecoverableError",
    "addTopicCommands",
    "asJob",
    "connect",
    "coordinatorParts",
    "decodeFetchReply",
    "decodeJson",
    "decodeOffset",
    "decodeSummary",
    "encodeFetch",
    "encodeFind",
    "encodeJson",
    "encodeOffset",
    "isDtError",
    "partitionName",
    "partitionOf",
    "readFetch",
    "readPartitionName",
    "recordCount",
    "resolvePartitionOptions",
    "subscribedTopics",
    "timeOfMessage",
    "topicsOfGroup",
  ]);
});

it("has the types of every entry point where TypeScript looks with module commonjs", () => {
  const path = new URL("../../../../package.json", import.meta.url);
  const { exports, typesVersions } = JSON.parse(readFileSync(path, "utf8")) as {
    exports: Record<string, { types: string }>;
    typesVersions: object;
  };
  const entries = Object.entries(exports).map(
    ([name, { types }]) => [name.slice(2), [types]] as const,
  );
  expect(typesVersions).toEqual({ "*": Object.fromEntries(entries) });
});
