import { expect, it } from "vitest";
import { violationsOf } from "./json-schema.ts";

function objectOf(count: number, each: object): object {
  return {
    properties: Object.fromEntries(Array.from({ length: count }, (_, i) => [`k${i}`, each])),
  };
}

it("compiles a definition once, however often it is referenced", async () => {
  let reads = 0;
  const port = {
    get maximum() {
      reads++;
      return 65_535;
    },
  };
  const schema = { ...objectOf(100, { $ref: "#/$defs/port" }), $defs: { port } };
  expect(await violationsOf(new Map([["k7", Buffer.from("80")]]), schema)).toEqual([]);
  expect(reads).toBeLessThan(100);
});

it("rejects a schema that is too large to compile", async () => {
  await expect(violationsOf(new Map(), objectOf(2500, { type: "string" }))).rejects.toThrow(
    "more than 5000 JSON values",
  );
});
