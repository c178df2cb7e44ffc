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
