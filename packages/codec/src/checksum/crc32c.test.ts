import { expect, it } from "vitest";
import { crc32c, crc32cByTables } from "./crc32c.ts";

it("matches the test vectors of RFC 3720, B.4", () => {
  const ascending = Buffer.from(Array.from({ length: 32 }, (_, at) => at));
  expect(crc32c(Buffer.alloc(32), 0, 32)).toBe(0x8a91_36aa);
  expect(crc32c(Buffer.alloc(32, 255), 0, 32)).toBe(0x62a8_ab43);
  expect(crc32c(ascending, 0, 32)).toBe(0x46dd_794e);
  expect(crc32c(Buffer.from(ascending).reverse(), 0, 32)).toBe(0x113f_db5c);
  expect(crc32c(Buffer.from("x123456789x"), 1, 10)).toBe(0xe306_9283);
});

it("reads exactly its range, whatever its length", () => {
  const data = Buffer.from(Array.from({ length: 1000 }, (_, at) => (at * 167) & 255));
  for (let length = 0; length < 900; length += length < 40 ? 1 : 37) {
    const copy = Buffer.from(data.subarray(3, 3 + length));
    expect(crc32c(data, 3, 3 + length)).toBe(crc32cByTables(copy, 0, length));
  }
});
