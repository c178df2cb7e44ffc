import { expect, test } from "vitest";
import { definedFields, OptionChecker } from "./option-checker.ts";
import * as is from "./rules.ts";

const toError = (problems: readonly string[]): Error => new Error(problems.join("; "));
const checker = new OptionChecker(toError);
const DEFAULTS = { count: 1, limit: 5, note: "" };
const RULES = { count: is.integer(1, 9), limit: is.nullable(is.integer(0)) };

test("reports every problem in one error, and each names its option", () => {
  expect(() => checker.resolve({ count: "2", limit: 2 ** 53, size: 1 }, DEFAULTS, RULES)).toThrow(
    toError([
      "size: unknown option",
      'count: "2" is not an integer within 1..9',
      "limit: 9007199254740992 is not an integer within 0..2^53-1",
    ]),
  );
});

test("returns a frozen copy, and accepts any value for an option without a rule", () => {
  const options = checker.resolve({ count: 9, note: 7 }, DEFAULTS, RULES);
  expect(options).toEqual({ count: 9, limit: 5, note: 7 });
  expect(Object.isFrozen(options)).toBe(true);
  expect(DEFAULTS.count).toBe(1);
});

test("treats null as a value unless the package treats it as the default", () => {
  expect(checker.resolve({ limit: null }, DEFAULTS, RULES).limit).toBeNull();
  expect(() => checker.resolve({ count: null }, DEFAULTS, RULES)).toThrow("count: null is not");
  expect(() => checker.resolve(null, DEFAULTS, RULES)).toThrow("options: null is not an object");
  const lenient = new OptionChecker(toError, { nullIsDefault: true });
  expect(lenient.resolve({ count: null, limit: null }, DEFAULTS, RULES)).toEqual(DEFAULTS);
});

test("names a nested problem by its path", () => {
  const rules = { hooks: is.arrayOf(is.shape({ run: is.func })) };
  expect(() => checker.check({ hooks: [null, { run() {} }, { run: 1 }] }, rules)).toThrow(
    toError(["hooks[0]: null is not an object", "hooks[2].run: 1 is not a function"]),
  );
});

test("definedFields drops undefined and keeps null", () => {
  expect(definedFields({ a: undefined, b: null, c: 0 })).toStrictEqual({ b: null, c: 0 });
});
