import { expect, it } from "vitest";
import { describeJsonError, parseJson } from "./syntax-errors.ts";

it.each([
  ['{\n  "password": k7Qw2zR9\n}', "line 2 column 15"],
  ['{"password": "k7Qw2zR9", "b": tru}', "line 1 column 34"],
  ["k7Qw2zR9", "line 1 column 1"],
  ['{"password": "k7Qw2zR9" "b": 1}', "line 1 column 25"],
])("reports the position of a JSON error without the text: %j", async (text, position) => {
  expect(() => parseJson(text)).toThrow(position);
  expect(() => parseJson(text)).not.toThrow(/k7|R9/u);
  expect(await Promise.resolve(text).then(JSON.parse).catch(describeJsonError)).not.toMatch(
    /k7|R9/u,
  );
});
