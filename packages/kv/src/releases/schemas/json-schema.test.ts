import { expect, it } from "vitest";
import { toDocument, violationsOf } from "./json-schema.ts";

function objectOf(count: number, each: object): object {
  return {
    properties: Object.fromEntries(Array.from({ length: count }, (_, i) => [`k${i}`, each])),
  };
}

it.each([
  [{ maximum: 9 }, "80", ["k0: must be <= 9"]],
  [{ type: ["integer", "string"], maximum: 9 }, "80", ["k0: must be <= 9"]],
  [{ maxLength: 2 }, "007", ["k0: must NOT have more than 2 characters"]],
  [{ enum: ["80"] }, "80", []],
  [{ anyOf: [{ maximum: 9 }, { type: "string" }] }, "80", []],
])("retries a value as another type only if %j asks for one", async (each, text, violations) => {
  const values = new Map([["k0", Buffer.from(text)]]);
  expect(await violationsOf(values, objectOf(1, each))).toEqual(violations);
});

it("keeps binary values, large integers and empty directories", async () => {
  const binary = Buffer.from([255]);
  const long = Buffer.from(String(2n ** 70n));
  const values = new Map(Object.entries({ binary, long, k0: long, empty: null }));
  expect(await toDocument(values, objectOf(1, { type: "string" }))).toEqual({
    binary,
    long: 2n ** 70n,
    k0: String(long),
    empty: {},
  });
});

it("rejects a schema that is too large to compile", async () => {
  await expect(violationsOf(new Map(), objectOf(2500, { type: "string" }))).rejects.toThrow(
    "more than 5000 JSON values",
  );
});
