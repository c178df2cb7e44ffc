import { expect, it } from "vitest";
import { keepSecrets, type WithSecrets } from "./kept-secrets.ts";

const MARKS = ["u/@0/pw", "c/@0/u/@0/pw", "tokens"];

function keep(before: string, after: string): WithSecrets {
  const parse = (text: string): Map<string, Buffer> =>
    new Map(
      text
        .split(" ")
        .map((pair) => pair.split("="))
        .map(([key = "", value = ""]) => [key, Buffer.from(value)]),
    );
  return keepSecrets(parse(after), [parse(before)], MARKS);
}

it.for([
  ["an item is appended", "u/@0/n=a u/@0/pw=1", "u/@0/n=a u/@1/n=b"],
  ["an item without a secret changes", "u/@0/n=a u/@1/n=b u/@1/pw=1", "u/@0/n=c u/@1/n=b"],
  ["the secret has another spelling", "u/@0/n=a u[0].pw=1", "u/@0/n=a"],
  ["equal items stay", "u/@0/n=a u/@0/pw=1 u/@1/n=a", "u/@0/n=a u/@1/n=a"],
  [
    "a nested list grows",
    "c/@0/n=x c/@0/u/@0/n=a c/@0/u/@0/pw=1",
    "c/@0/n=x c/@0/u/@0/n=a c/@0/u/@1/n=b",
  ],
  ["the whole list is secret", "tokens/@0=1", "port=1"],
] as const)("keeps a secret in a list if %s", ([, before, after]) => {
  expect(keep(before, after).keptSecrets).toHaveLength(1);
});

it.for([
  ["flat keys are swapped", "u[0].n=a u[0].pw=1 u[1].n=b", "u[0].n=b u[1].n=a"],
  ["an equal item is inserted", "u/@0/n=a u/@0/pw=1", "u/@0/n=a u/@1/n=a"],
  ["the outer item changes", "c/@0/n=x c/@0/u/@0/n=a c/@0/u/@0/pw=1", "c/@0/n=y c/@0/u/@0/n=a"],
] as const)("does not guess the item of a secret if %s", ([, before, after]) => {
  expect(() => keep(before, after)).toThrow("because its list item");
});

it("reports a secret as replaced only if its value changes", () => {
  const before = "u/@0/n=a u/@0/pw=1 tokens/@0=1";
  expect(keep(before, "u[0].n=a u[0].pw=1 tokens[0]=1").replacedSecrets).toEqual([]);
  expect(keep(before, "u/@0/n=a u/@0/pw=2 tokens/@0=2").replacedSecrets).toEqual([
    "tokens/@0",
    "u/@0/pw",
  ]);
});
