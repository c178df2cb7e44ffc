import { is, type Rule, ANY } from "@dt/codec/internal";
import { checker, optionsOf } from "../util/option-check.ts";

const CODEC = is.shape({ encode: is.func, decode: is.func }, is.objectOrClass);
const METHOD = is.shape({ requestType: CODEC, responseType: CODEC });
const METHODS: Rule = (methods, name, problems) => {
  const rules = Object.fromEntries(Object.keys(methods ?? {}).map((key) => [key, METHOD]));
  return is.shape(rules)(methods, name, problems);
};

/** A service definition as ts-proto generates it. */
export const DEFINITION: Rule = is.shape({ fullName: is.string, methods: METHODS });

const ADD_SERVICE = {
  table: is.shape({ on: is.func }),
  definition: DEFINITION,
  implementation: is.objectOrClass,
  options: optionsOf({ commands: ANY }, "options."),
};

const CLIENT_OPTIONS = {
  groupId: is.nullable(is.number),
  timeoutMs: is.nullable(is.number),
  commands: ANY,
  metadata: ANY,
  waitForConnection: is.nullable(is.boolean),
};

const CREATE_CLIENT = {
  definition: DEFINITION,
  channel: is.matching(
    "a client, a pool or a connection",
    (value: object) => is.object(value, "", []) && ("connection" in value || "streams" in value),
  ),
  options: optionsOf(CLIENT_OPTIONS, "options."),
};

/** Throws DT_RPC_OPTIONS if the arguments of `addService` are invalid or in the wrong order. */
export function checkAddService(
  table: unknown,
  definition: unknown,
  implementation: unknown,
  options: unknown,
): void {
  checker.check({ table, definition, implementation, options }, ADD_SERVICE);
}

/** Throws DT_RPC_OPTIONS if the arguments of `createClient` are invalid or in the wrong order. */
export function checkCreateClient(definition: unknown, channel: unknown, options: unknown): void {
  checker.check({ definition, channel, options }, CREATE_CLIENT);
}
