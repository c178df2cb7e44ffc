import { RpcError } from "../errors.ts";
import { checkAddService } from "./check-service.ts";
import { methodCommands, type MethodCommands } from "./method-command.ts";
import { streamHandler, type StreamMethod } from "./served-stream.ts";
import { unaryHandler } from "./served-unary.ts";
import type { MessageCodec } from "@dt/codec";
import type { CommandTable } from "../api.ts";
import type { ServiceDefinition } from "./service-definition.ts";
import type { ServiceImplementation } from "./service-implementation.ts";
import { withValidation } from "./json-service.ts";

/** Options of `addService`. */
export interface ServiceOptions<D extends ServiceDefinition> {
  /** Command numbers by method. They override the numbers derived from the names. */
  readonly commands?: MethodCommands<D>;
}

type AnyImplementation = StreamMethod["implementation"];

/**
 * Registers every method of a service in the command table of a server, client or group. Throws
 * DT_RPC_SERVICE and registers nothing if a method has no implementation or is already registered, or if a chosen command is taken.
 * Throws DT_RPC_OPTIONS for arguments of the wrong type.
 */
export function addService<D extends ServiceDefinition>(
  table: CommandTable,
  definition: D,
  implementation: ServiceImplementation<D>,
  options: ServiceOptions<D> = {},
): void {
  checkAddService(table, definition, implementation, options);
  const commands = methodCommands(definition, options.commands);
  const problems: string[] = [];
  const functions = implementation as unknown as Readonly<Record<string, unknown>>;
  for (const [key, { command, identity }] of commands) {
    if (typeof functions[key] !== "function") {
      problems.push(`${definition.fullName}: no implementation of ${key}`);
    }
    if (identity ? !table.acceptsMethod(command, identity.name) : table.find(command) !== null) {
      problems.push(`${definition.fullName}: command ${command} of ${key} is already registered`);
    }
  }
  if (problems.length > 0) {
    throw new RpcError({ code: "DT_RPC_SERVICE", problems });
  }
  for (const [key, { command, identity }] of commands) {
    const method = definition.methods[key];
    if (method !== undefined) {
      const { requestStream, responseStream } = method;
      const requestType = method.requestType as MessageCodec<unknown>;
      const responseType = method.responseType as MessageCodec<unknown>;
      const call = withValidation(
        method,
        (functions[key] as AnyImplementation).bind(implementation),
      );
      const handler =
        requestStream || responseStream
          ? streamHandler({
              requestType,
              requestStream,
              responseType,
              responseStream,
              implementation: call,
            })
          : unaryHandler(requestType, responseType, call);
      if (identity === undefined) {
        table.on(command, handler, `${definition.fullName}/${method.name}`);
      } else {
        table.onMethod(command, handler, identity.name);
      }
    }
  }
}
