import { expect, it } from "vitest";
import { readTree } from "./read-tree.ts";
import { startReading } from "./reading.ts";
import { SOURCE_FORMATS } from "./source-format.ts";

const TEMPLATES = {
  yaml: [
    "db:\n  password: VALUE\n",
    'password: "VALUE"\n',
    "{password: VALUE}",
    "VALUE\n---\na: 1",
  ],
  json: ['{"password": VALUE}', '{"password": "VALUE"}', '// comment\n{"password": VALUE,}'],
  toml: ["password = VALUE\n", 'password = "VALUE"\n'],
  properties: ["password=VALUE\n"],
  env: ["PASSWORD=VALUE\n", 'PASSWORD="VALUE"\n', "VALUE\n"],
};
const PUNCTUATION = "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~".split("");
const STARTS = [
  ...PUNCTUATION,
  "!!",
  "!a!",
  "!<",
  "!!int ",
  "%YAML ",
  "\\u",
  "\\x",
  "\\U",
  "] ",
  '"a" ',
  "a: ",
];
const VALUES = [
  ...STARTS.flatMap((start) => [`${start}Q7Q7Z9Z9`, `Q7Q7${start}Z9Z9`]),
  ..."0797979 797979e2 797979.10 0x797979 +797979 797979e999 0.79797979797979797979".split(" "),
];

it.each(SOURCE_FORMATS)("no error or warning about %s quotes a value", (format) => {
  const messages = TEMPLATES[format].flatMap((template) =>
    VALUES.flatMap((value) =>
      [false, true].flatMap((normalizeNumbers) => {
        const reading = startReading([], { normalizeNumbers });
        readTree(Buffer.from(template.replace("VALUE", () => value)), format, reading);
        return [...reading.notes, ...reading.problems.map(({ message }) => message)];
      }),
    ),
  );
  expect(messages).not.toEqual([]);
  expect(messages.filter((message) => /Q7|Z9|7979|7\.979/u.test(message))).toEqual([]);
});
