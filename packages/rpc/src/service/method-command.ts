import { crc32 } from "@dt/codec";
import { RpcError } from "../errors.ts";
import { FIRST_USER_COMMAND, MAX_COMMAND } from "../wire/frame.ts";
import { FIRST_METHOD_COMMAND, METHOD_BITS } from "../wire/method-id.ts";
import { MethodIdentity } from "../outgoing/call-parent.ts";
import type { MethodKey, ServiceDefinition } from "./service-definition.ts";

/**
 * The default command of a method: 32768 plus the low 15 bits of the CRC-32 (IEEE, as in zlib) of
 * "package.Service/Method" in UTF-8. It depends only on the names, so methods can be added, removed and reordered.
 * Several methods may have the same command.
 */
export function methodCommand(serviceName: string, methodName: string): number {
  const name = Buffer.from(`${serviceName}/${methodName}`);
  return FIRST_METHOD_COMMAND + (crc32(name, 0, name.length) & METHOD_BITS);
}

/** Explicit command numbers by method key. A method with such a number is not checked by its name. */
export type MethodCommands<D extends ServiceDefinition> = {
  readonly [K in MethodKey<D>]?: number;
};

/** How a call addresses a method. */
export interface MethodAddress {
  readonly command: number;
  /** Absent if the command was chosen. */
  readonly identity: MethodIdentity | undefined;
}

/**
 * The address of each method. `chosen` overrides the default, and must be the same on both sides.
 * Throws DT_RPC_SERVICE for a chosen command that is a duplicate or invalid.
 */
export function methodCommands<D extends ServiceDefinition>(
  definition: D,
  chosen: MethodCommands<D> = {},
): ReadonlyMap<string, MethodAddress> {
  const problems: string[] = [];
  for (const [key, value] of Object.entries<unknown>(chosen)) {
    if (!Object.hasOwn(definition.methods, key)) {
      problems.push(`commands.${key}: ${definition.fullName} has no such method`);
    } else if (!isCommand(value)) {
      problems.push(
        `commands.${key}: ${String(value)} is not within ${FIRST_USER_COMMAND}..${MAX_COMMAND}`,
      );
    }
  }
  const choices: Readonly<Record<string, number | undefined>> = chosen;
  const methods = Object.entries(definition.methods).map(([key, { name }]) => ({
    key,
    name: `${definition.fullName}/${name}`,
    isChosen: Object.hasOwn(choices, key),
    command:
      (Object.hasOwn(choices, key) ? choices[key] : null) ??
      methodCommand(definition.fullName, name),
  }));
  const byCommand = Map.groupBy(methods, ({ command }) => command);
  const commands = new Map<string, MethodAddress>();
  for (const method of methods) {
    const { key, name, isChosen, command } = method;
    const all = byCommand.get(command) ?? [];
    const rival = all
      .slice(0, all.indexOf(method))
      .find((other) => isChosen || other.isChosen || other.name === name);
    if (rival !== undefined) {
      problems.push(
        `${rival.key} and ${key} both have command ${command}; assign another one in commands`,
      );
    }
    commands.set(key, {
      command,
      identity: isChosen ? undefined : new MethodIdentity(name, all.length > 1),
    });
  }
  if (problems.length > 0) {
    throw new RpcError({ code: "DT_RPC_SERVICE", problems });
  }
  return commands;
}

function isCommand(value: unknown): boolean {
  return (
    typeof value === "number" &&
    Number.isInteger(value) &&
    value >= FIRST_USER_COMMAND &&
    value <= MAX_COMMAND
  );
}
