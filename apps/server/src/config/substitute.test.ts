import type { ConfigProblem } from "@dt/cluster";
import { expect, it } from "vitest";
import { substituteVariables } from "./substitute.ts";

function substitute(text: string): [unknown, string] {
  const problems: ConfigProblem[] = [];
  const value = substituteVariables(text, { SET: "v", EMPTY: "", TEXT: "${SET}" }, problems);
  return [value, problems.map(({ message }) => message).join("\n")];
}

it.each([
  ["${SET:-d} ${EMPTY:-d} ${UNSET:-d}", "v d d"],
  ["${SET:d} ${EMPTY:d} ${UNSET:a:b}", "v d a:b"],
  ["${SET-d} ${EMPTY-d} ${UNSET-d}", "v  d"],
  ["${SET:+a} ${EMPTY:+a} ${EMPTY+a} ${UNSET+a}", "a  a "],
  ["${SET:?why}${EMPTY?why}", "v"],
  ["${UNSET:-${EMPTY:-${SET}}/a}/b ${SET:-${UNSET}}", "v/a/b v"],
  ["$ECRET pa$$Word $$X1 a==$B/c", "$ECRET pa$$Word $$X1 a==$B/c"],
  ["${TEXT} $${SET} $$SET a$B $1 $$", "${SET} ${SET} $SET a$B $1 $$"],
])("expands %s", (text, expected) => {
  expect(substitute(text)).toEqual([expected, ""]);
});

it.each([
  ["${EMPTY:?set the root}", "EMPTY is not set: set the root"],
  ["${UNSET:=d}", "assigns a variable"],
  ["${SET%/*}", "not a valid environment variable reference"],
  ["${SET/dt", "not a valid environment variable reference"],
  ["$MISSING/dt", "$MISSING is ambiguous"],
  ["$SET/dt", "write ${SET} for the variable, or $$SET for the text"],
])("rejects %s", (text, reason) => {
  expect(substitute(text)[1]).toContain(reason);
});
