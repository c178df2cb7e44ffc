import { expect, it } from "vitest";
import { readSource } from "./import-source.ts";

it("rejects a spreadsheet as a document, but stores it as a single value", () => {
  const sheet = Buffer.from('\uFEFFkey,value\r\napp/port,"7,5"\r\n');
  expect(() => readSource("sheet.csv", sheet, "", {})).toThrow("save the file as YAML");
  expect(() => readSource("Sheet.XLSX", Buffer.from("PK\u0003\u0004"), "", {})).toThrow(
    "save the file as",
  );
  expect(readSource("sheet.csv", sheet, "docs/sheet", {}).nodes).toHaveLength(1);
});
