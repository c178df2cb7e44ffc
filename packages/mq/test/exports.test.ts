import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import * as mq from "../src/index.ts";

it("exports these names and no others", () => {
  expect(Object.keys(mq).toSorted()).toEqual([
    "ConsumerGroups",
    "MqClient",
    "MqCommand",
    "MqError",
    "PartitionHost",
    "UnrecoverableError",
    "asJob",
    "connect",
    "isDtError",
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
