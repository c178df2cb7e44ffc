import { describeValue } from "@dt/codec/internal";
import { RpcError } from "../errors.ts";

const ORDER = "command, groupId, timeoutMs, encode, argument, decode, parent";

/** The error for an argument of the wrong type, which often means that the order is wrong. */
export function argumentError(
  name: string,
  value: unknown,
  expected: string,
  order: string = ORDER,
): RpcError {
  const problems = [`${name}: ${describeValue(value)} is not a ${expected}; the order is ${order}`];
  return new RpcError({ code: "DT_RPC_OPTIONS", problems });
}

/** The error for the first argument of the wrong type, or null. */
export function wrongArgument(
  command: unknown,
  groupId: unknown,
  timeoutMs: unknown,
  encode: unknown,
): RpcError | null {
  for (const [name, value] of Object.entries({ command, groupId, timeoutMs })) {
    if (typeof value !== "number") {
      return argumentError(name, value, "number");
    }
  }
  return typeof encode === "function" ? null : argumentError("encode", encode, "function");
}
