import { expect, it } from "vitest";
import { SettingsDocument } from "./settings-document.ts";

it.each<[string[], unknown]>([
  [
    ["@10", "@9"],
    ["@9", "@10"],
  ],
  [["@01"], { "@01": "@01" }],
  [
    ["@01", "@00"],
    ["@00", "@01"],
  ],
  [["@01", "@1"], { "@01": "@01", "@1": "@1" }],
  [["sales%40example.com"], { "sales@example.com": "sales%40example.com" }],
  [["%41B", "A%42"], { AB: "%41B", "A%42": "A%42" }],
  [["%2540", "%40"], { "%40": "%2540", "@": "%40" }],
  [["%41", "A"], { "%41": "%41", A: "A" }],
  [["caf%C3%A9"], { "caf%C3%A9": "caf%C3%A9" }],
  [["a%2Fb", "%", "%400", "%380"], { "a/b": "a%2Fb", "": "%", "@0": "%400", 80: "%380" }],
])("decodes a segment unless another key has that name: %j", async (keys, document) => {
  const values = new Map(keys.map((key) => [key, Buffer.from(key)]));
  expect(new SettingsDocument(values).toObject()).toEqual(document);
  expect((await SettingsDocument.exact(values)).toObject()).toEqual(document);
});
