import { is, type Rule, type Rules, warnOnce } from "@dt/codec/internal";
import { ANY, CALLBACK, checker, openOptions } from "./option-check.ts";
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

const INTERCEPTOR: Rule = (value, name, problems) => {
  if (!openOptions(HOOKS, `${name}.`, is.objectOrClass, true)(value, name, problems)) {
    return false;
  }
  const has = (hook: string): boolean => Boolean(Reflect.get(value as object, hook));
  if (typeof value === "function" && !Object.keys(HOOKS).some(has)) {
    warnOnce(`${name} is ignored; pass an object such as { onRequest }`, "OptionWarning");
  } else if (
    has("onRequest") &&
    (has("onArrival") || has("onAnswer")) &&
    !(value instanceof RpcMetrics)
  ) {
    warnOnce(
      `${name}.onRequest is ignored beside onArrival or onAnswer; use two interceptors`,
      "OptionWarning",
    );
  }
  return true;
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
    { [name]: openOptions({ ...COMMON_DEPS, ...INTERNAL_DEPS, ...others }) },
  );
}

function callbacks(...names: readonly string[]): Rules {
  return Object.fromEntries(names.map((name) => [name, CALLBACK]));
}
