import {
  checkFields,
  checkNames,
  is,
  OptionChecker,
  type Rule,
  type Rules,
} from "@dt/codec/internal";
import { RpcError } from "../errors.ts";

/** Throws DT_RPC_OPTIONS. */
export const checker: OptionChecker = new OptionChecker(
  (problems) => new RpcError({ code: "DT_RPC_OPTIONS", problems }),
  { nullIsDefault: true },
);

export const MAX_COUNT: number = 2 ** 20;
/** The longest delay of a Node timer. */
export const MAX_MS: number = 2 ** 31 - 1;

export const CALLBACK: Rule = is.nullable(is.func);

/** An options object, which has no other names than those of `rules`. */
export function optionsOf(rules: Rules, prefix: string = ""): Rule {
  return (value, name, problems) => {
    if (!is.object(value, name, problems)) {
      return false;
    }
    checkNames(value, rules, problems, prefix);
    return checkFields(value, rules, problems, prefix);
  };
}

/** Throws DT_RPC_OPTIONS unless `options` is an object that satisfies `rules`. */
export function checkOptions(options: unknown, rules: Rules): void {
  checker.check({ options }, { options: optionsOf(rules) });
}
