import { expect, it } from "vitest";
import { asVariable, mergeValues } from "./merge-values.ts";
import { withOverriders } from "./overriders.ts";
import type { StoredValues } from "./stored-values.ts";
import { typedValue, typeOf } from "./value-type.ts";

/** Reads `KEY=VALUE` words. A word without a value is a blank, and `~` marks a value that a later spelling overrides. */
function layer(words: string): StoredValues {
  return new Map(
    words.split(" ").map((word) => {
      const [key = "", text] = word.split("=");
      const value = text === undefined ? typedValue("null", "blank") : Buffer.from(text);
      return [key, text?.startsWith("~") ? withOverriders(value, [""]) : value];
    }),
  );
}

function textOf(values: StoredValues): string {
  return Array.from(values, ([key, value]) => `${key}=${String(value)}`)
    .toSorted()
    .join(" ");
}

it.each([
  ["a flat path overrides a nested key", ["db/host=a", "db.host=b"], "db/host=b"],
  ["a nested key overrides a flat path", ["db.host=a db.n=1", "db/host=b"], "db.n=1 db/host=b"],
  [
    "a name with dots stays beside its section",
    ["db/host=a", "db.pool.max=1"],
    "db.pool.max=1 db/host=a",
  ],
  ["flat paths alone keep their names", ["a.b=1 a.c=1", "a.b=2"], "a.b=2 a.c=1"],
  [
    "names with dots in a section stay",
    ["to/a.com=1 to/a/x=1", "to/b.com=2"],
    "to/a.com=1 to/a/x=1 to/b.com=2",
  ],
  ["a section with dots stays", ["auth/on=1 auth.git/on=2"], "auth.git/on=2 auth/on=1"],
  ["a name with dots is found", ["log/com.x=a", "log.com.x=b"], "log/com.x=b"],
  ["a path stays beside a value", ["log/file=a", "log.file.max=1"], "log.file.max=1 log/file=a"],
  ["a value stays beside a section", ["log/file/max=1", "log.file=a"], "log.file=a log/file/max=1"],
  ["a list is replaced whole", ["l/@0=a l/@1=b", "l[0]=c"], "l/@0=c"],
  ["a flat list is replaced whole", ["l[0]=a l[1]=b", "l[0]=c"], "l[0]=c"],
  ["a list moves whole", ["a/b/l/@0/x=1", "a.b/l/@0/y=2"], "a/b/l/@0/y=2"],
  ["a list with a gap keeps its indexes", ["a/b=1 a.codes[404]=x"], "a.codes[404]=x a/b=1"],
  ["lists with gaps are merged", ["c[404]=a c[500]=b", "c[403]=c"], "c[403]=c c[404]=a c[500]=b"],
  ["a later item leaves its list", ["l/@0=~a l/@1=~b l[1]=z"], "l/@0=~a l/@1=z"],
  ["names that differ in case stay apart", ["us=1", "US=2"], "US=2 us=1"],
  ["an item of a later layer leaves its list", ["l/@0=a l/@1=b", "l[1]=z"], "l/@0=a l/@1=z"],
  ["an item does not join a map", ["a/b=1 a[0]=x"], "a/b=1 a[0]=x"],
  ["a blank keeps a section", ["db/host=a n=1 l/@0=a", "db n l"], "db/host=a l=null n=null"],
  ["a blank keeps flat paths", ["db.host=a", "db"], "db.host=a"],
  ["a blank gives way in its own release", ["db db.host=a"], "db.host=a"],
  ["an edited null replaces a section", ["db/host=a", "db=null"], "db=null"],
  ["the later spelling of a release wins", ["db.n=~1 db.x=1 db/n=2"], "db.x=1 db/n=2"],
  ["without a record, the flatter spelling wins", ["db.n=1 db/n=2"], "db/n=1"],
])("%s", (_title, layers, expected) => {
  const merged = mergeValues(layers.map(layer));
  expect(textOf(merged)).toBe(expected);
  expect(textOf(mergeValues([merged]))).toBe(expected);
});

it("gives a property the type of the value that it overrides", () => {
  const texts = Object.entries({ "db.tls": "false", "db.n": "1.10", "db.zip": "80" });
  const upper = new Map(texts.map(([key, text]) => [key, typedValue(text, "text")]));
  const merged = mergeValues([layer("db/tls=true db/n=1 db/zip=none"), upper]);
  const types = ["db/tls", "db/n", "db/zip"].map((key) => typeOf(merged.get(key)));
  expect(types).toEqual([undefined, "text", "text"]);
});

it("lets an explicit null replace a section", () => {
  const upper = new Map([["db", typedValue("null", "null")]]);
  expect(textOf(mergeValues([layer("db/host=a"), upper]))).toBe("db=null");
});

it("lets the variable of an env file override its setting, and a setting only the environment", () => {
  const variables = new Map([["DB_MAX_N", typedValue("2", "variable")]]);
  expect(textOf(mergeValues([layer("db/max-n=1"), variables]))).toBe("DB_MAX_N=2 db/max-n=2");
  const merged = mergeValues([variables, layer("db/max-n=1")]);
  expect(textOf(merged)).toBe("DB_MAX_N=2 db/max-n=1");
  expect(String(asVariable(merged.get("DB_MAX_N")!))).toBe("1");
});
