import { expect, it } from "vitest";
import { SettingsDocument } from "./settings-document.ts";

it.each<[string[], unknown]>([
  [
    ["@10", "@9"],
    ["@9", "@10"],
  ],
  [["@01"], { "@01": "@01" }],
  [["%41", "A"], { "%41": "%41", A: "A" }],
  [["caf%C3%A9"], { "caf%C3%A9": "caf%C3%A9" }],
  [["a%2Fb", "%", "%400", "%380"], { "a/b": "a%2Fb", "": "%", "@0": "%400", 80: "%380" }],
])("decodes only the segments that an import writes: %j", async (keys, document) => {
  const values = new Map(keys.map((key) => [key, Buffer.from(key)]));
  expect(new SettingsDocument([values]).toObject()).toEqual(document);
  expect((await SettingsDocument.exact(values)).toObject()).toEqual(document);
});
