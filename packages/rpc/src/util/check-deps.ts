import { checkNames, is, type Rule, type Rules, ANY } from "@dt/codec/internal";
import { CALLBACK, checker, optionsOf } from "./option-check.ts";
import { RpcMetrics } from "../interceptor/metrics.ts";

const HOOKS = callbacks(
  "onRequest",
  "wrapHandler",
  "onReply",
  "onArrival",
  "onAnswer",
  "onCall",
  "onOutcome",
);
const LEVELS = callbacks("debug", "info", "warn", "error");

/** A logger may omit levels, but not all of them. */
export const LOGGER: Rule = is.shape(LEVELS, (value, name, problems) => {
  const isObject = is.objectOrClass(value, name, problems);
  const logger = value as Readonly<Record<string, unknown>>;
  if (isObject && Object.keys(LEVELS).every((level) => (logger[level] ?? null) === null)) {
    problems.push(`${name}: has none of debug, info, warn and error`);
  }
  return isObject;
});

/** An interceptor may keep its state in fields of its own. Any other function in a literal is a misspelled hook. */
const INTERCEPTOR: Rule = (value, name, problems) => {
  if (!is.shape(HOOKS, is.objectOrClass)(value, name, problems)) {
    return false;
  }
  const count = problems.length;
  const has = (hook: string): boolean => Boolean(Reflect.get(value as object, hook));
  if (!Object.keys(HOOKS).some(has)) {
    problems.push(`${name}: has no hook; pass an object such as { onRequest }`);
  } else if (
    (has("onRequest") || has("onReply")) &&
    (has("onArrival") || has("onAnswer")) &&
    !(value instanceof RpcMetrics)
  ) {
    problems.push(
      `${name}: onRequest and onReply cannot be combined with onArrival or onAnswer; use two interceptors`,
    );
  }
  const state = Object.entries(value as object).filter(([, field]) => typeof field !== "function");
  checkNames(value, { ...Object.fromEntries(state), ...HOOKS }, problems, `${name}.`);
  return problems.length === count;
};

const COMMON_DEPS = {
  logger: is.nullable(LOGGER),
  interceptors: is.nullable(is.arrayOf(INTERCEPTOR)),
  onHandshake: CALLBACK,
};

const INTERNAL_DEPS = { capabilities: ANY, gateway: ANY, tunnelTarget: ANY };

/** Checks the second constructor argument of a server or client. Throws DT_RPC_OPTIONS. */
export function checkDeps(deps: unknown, others: Rules = {}): void {
  const name = "the second argument";
  checker.check(
    { [name]: deps },
    { [name]: optionsOf({ ...COMMON_DEPS, ...INTERNAL_DEPS, ...others }) },
  );
}

function callbacks(...names: readonly string[]): Rules {
  return Object.fromEntries(names.map((name) => [name, CALLBACK]));
}
