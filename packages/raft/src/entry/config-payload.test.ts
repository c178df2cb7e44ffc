import { expect, test } from "vitest";
import { decodeConfigPayload, encodeConfigPayload } from "./config-payload.ts";

test("the golden configuration of feature level 5 has the start of its history", () => {
  const golden = "0a08080312016318d936120103420201025a08088080800810d00f";
  const payload = decodeConfigPayload(Buffer.from(golden, "hex"));
  expect(payload).toMatchObject({
    voters: [3],
    removed: [1, 2],
    history: { term: 2 ** 24, startMs: 2000 },
  });
  expect(encodeConfigPayload(payload).toString("hex")).toBe(golden);
});
