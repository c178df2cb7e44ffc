import { RUN_FACTOR } from "@dt/test-kit";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { CONFIG_ACTION } from "../../src/http/console/config/config-action.ts";
import { parseBody } from "../../src/http/console/parse-body.ts";
import { HttpError } from "../../src/http/http-error.ts";
import { jsonExcess } from "../../src/http/json-limits.ts";
import { parseTxn } from "../../src/http/tree/txn-json.ts";
import { permissionsFor } from "../../src/http/tree/txn-keys.ts";

const RUNS = { numRuns: 200 * RUN_FACTOR };
const TIMEOUT_MS = 60_000 * RUN_FACTOR;
const MAX_MESSAGE_CHARACTERS = 4097;

const TXN = JSON.stringify({
  compare: [{ key: "a", is: "<", version: 3 }],
  success: [
    { op: "put", key: "a", valueBase64: "AAEC", lease: "7" },
    { op: "txn", failure: [{ op: "list", range: { from: "a", to: "b" }, limit: 1 }] },
  ],
  failure: [{ op: "delete", prefix: "a" }],
});
const ACTION = JSON.stringify({
  action: "edit",
  seen: "0.0.0",
  edits: [{ op: "put", key: "a", value: "b" }],
});

/** Random bytes, random JSON, and a valid text in which one token is replaced or repeated. */
function bodies(valid: string): fc.Arbitrary<Buffer> {
  const tokens = valid.match(/"[^"]*"|\d+|./gu) ?? [];
  const repeated = fc
    .tuple(
      fc.constantFrom("[", "1,", "{},", '{"op":"txn","success":[', "x", "\\", '"'),
      fc.constantFrom(1, 200, 20_000),
    )
    .map(([text, count]) => text.repeat(count));
  const longString = fc.constant(JSON.stringify("k".repeat(10_000)));
  const mutated = fc
    .tuple(fc.nat(tokens.length - 1), fc.oneof(fc.json(), repeated, longString), fc.nat(1))
    .map(([at, text, replaced]) => tokens.toSpliced(at, replaced, text).join(""));
  return fc.oneof(
    fc.uint8Array().map((bytes) => Buffer.from(bytes)),
    fc.oneof(fc.json(), mutated, mutated, fc.constant(valid)).map((text) => Buffer.from(text)),
  );
}

it(
  "any transaction body gives a transaction or a short description",
  async () => {
    await fc.assert(
      fc.property(bodies(TXN), (body) => {
        const txn = parseTxn(body);
        if (typeof txn === "string") {
          expect(txn.length).toBeLessThanOrEqual(MAX_MESSAGE_CHARACTERS);
        } else {
          expect([...permissionsFor(txn)].every(({ key }) => typeof key === "string")).toBe(true);
        }
      }),
      RUNS,
    );
  },
  TIMEOUT_MS,
);

it(
  "any console body gives an action or a short coded error",
  async () => {
    await fc.assert(
      fc.property(bodies(ACTION), (body) => {
        try {
          expect(parseBody(CONFIG_ACTION, body)).toHaveProperty("action");
        } catch (error) {
          expect(error).toBeInstanceOf(HttpError);
          expect((error as HttpError).message.length).toBeLessThanOrEqual(MAX_MESSAGE_CHARACTERS);
        }
      }),
      RUNS,
    );
  },
  TIMEOUT_MS,
);

it(
  "the contents of strings neither count as structure nor hide it",
  async () => {
    await fc.assert(
      fc.property(
        fc.string({ unit: fc.constantFrom("[", "]", "{", "}", ",", '"', "\\", "ü") }),
        (text) => {
          const quoted = JSON.stringify(text.repeat(2000));
          expect(jsonExcess(Buffer.from(`[${quoted}]`))).toBeNull();
          expect(jsonExcess(Buffer.from(`[${quoted},${"[".repeat(300)}`))).toMatch(/nested/u);
        },
      ),
      RUNS,
    );
  },
  TIMEOUT_MS,
);
