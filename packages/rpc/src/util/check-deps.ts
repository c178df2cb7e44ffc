import { OptionCheck } from "./option-check.ts";

const HOOKS = ["onRequest", "onReply", "onArrival", "onAnswer", "onCall", "onOutcome"] as const;
const COMMON_DEPS = ["logger", "interceptors", "onHandshake"] as const;
const LEVELS = ["debug", "info", "warn", "error"] as const;

/** Checks what a server or client is given besides its options. Throws DT_RPC_OPTIONS with every problem. */
export function checkDeps(deps: unknown, others: readonly string[]): void {
  const check = new OptionCheck();
  if (check.object("the second argument", deps)) {
    check.spelling("", deps, [...COMMON_DEPS, ...others]);
    const given = deps as Readonly<Record<string, unknown>>;
    checkLogger(check, given["logger"]);
    checkInterceptors(check, given["interceptors"] ?? []);
    check.optional("onHandshake", given["onHandshake"], "function");
    check.optional("random", given["random"], "function");
    check.object("counters", given["counters"] ?? {});
  }
  check.finish();
}

/** A logger may leave out levels: what would go there is not logged. */
export function checkLogger(check: OptionCheck, logger: unknown): void {
  if (logger === undefined || logger === null || !check.callable("logger", logger)) {
    return;
  }
  const given = logger as Readonly<Record<string, unknown>>;
  for (const level of LEVELS) {
    check.optional(`logger.${level}`, given[level], "function");
  }
  if (LEVELS.every((level) => (given[level] ?? null) === null)) {
    check.problems.push("logger: has none of debug, info, warn and error");
  }
}

function checkInterceptors(check: OptionCheck, interceptors: unknown): void {
  if (!Array.isArray(interceptors)) {
    check.problems.push("interceptors: no list");
    return;
  }
  for (const [index, interceptor] of interceptors.entries()) {
    const name = `interceptors[${index}]`;
    if (check.callable(name, interceptor)) {
      check.spelling(`${name}.`, interceptor, HOOKS);
      for (const hook of HOOKS) {
        const value = (interceptor as Readonly<Record<string, unknown>>)[hook];
        check.optional(`${name}.${hook}`, value, "function");
      }
    }
  }
}
