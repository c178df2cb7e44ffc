import { expect, it } from "vitest";
import { formatTable } from "./output.ts";

it("pads columns to the display width of their cells", () => {
  const rows = [
    ["日本", "e\u0301", 1],
    ["👩‍👧", "two\nlines", 2],
    ["plain", "", 3],
  ];
  expect(formatTable(["key", "value", "revision"], rows)).toBe(
    "KEY    VALUE  REVISION\n" +
      "日本   e\u0301      1\n" +
      "👩‍👧     two    2\n" +
      "       lines\n" +
      "plain         3\n",
  );
  expect(formatTable(["key", "n"], [["ที่นี่", 1]])).toBe("KEY  N\nที่นี่   1\n");
  expect(formatTable(["key", "value"], [])).toBe("KEY  VALUE\n");
});

it("prints more rows than the argument limit of a function call", () => {
  const rows = Array.from({ length: 200_000 }, (_, at) => [at]);
  expect(formatTable(["n"], rows)).toMatch(/\n199999\n$/u);
});
