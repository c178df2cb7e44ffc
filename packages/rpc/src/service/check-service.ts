import { OptionCheck } from "../util/option-check.ts";

type Fields = Readonly<Record<string, unknown>>;

/** Whether this is a definition as ts-proto generates it; adds what is wrong. */
export function checkDefinition(check: OptionCheck, definition: unknown): void {
  if (!check.object("definition", definition)) {
    return;
  }
  const { fullName, methods } = definition as Fields;
  check.required("definition.fullName", fullName, "string");
  if (check.object("definition.methods", methods)) {
    for (const [key, method] of Object.entries(methods)) {
      const name = `definition.methods.${key}`;
      if (check.object(name, method)) {
        const { requestType, responseType } = method as Fields;
        checkCodec(check, `${name}.requestType`, requestType);
        checkCodec(check, `${name}.responseType`, responseType);
      }
    }
  }
}

function checkCodec(check: OptionCheck, name: string, codec: unknown): void {
  if (check.callable(name, codec)) {
    const { encode, decode } = codec as Fields;
    check.required(`${name}.encode`, encode, "function");
    check.required(`${name}.decode`, decode, "function");
  }
}

/** Throws DT_RPC_OPTIONS for arguments of `addService` that are none, or not in this order. */
export function checkAddService(
  table: unknown,
  definition: unknown,
  implementation: unknown,
  options: unknown,
): void {
  const check = new OptionCheck();
  if (check.object("table", table)) {
    check.required("table.on", (table as Fields)["on"], "function");
  }
  checkDefinition(check, definition);
  check.callable("implementation", implementation);
  if (check.object("options", options)) {
    check.spelling("options.", options, ["commands"]);
  }
  check.finish();
}

/** Throws DT_RPC_OPTIONS for arguments of `createClient` that are none, or not in this order. */
export function checkCreateClient(definition: unknown, channel: unknown, options: unknown): void {
  const check = new OptionCheck();
  checkDefinition(check, definition);
  if (check.object("channel", channel) && !("connection" in channel) && !("streams" in channel)) {
    check.problems.push("channel: neither a client, a pool nor a connection");
  }
  if (check.object("options", options)) {
    check.spelling("options.", options, CLIENT_OPTIONS);
    const { groupId, timeoutMs, waitForConnection } = options as Fields;
    check.optional("options.groupId", groupId, "number");
    check.optional("options.timeoutMs", timeoutMs, "number");
    check.optional("options.waitForConnection", waitForConnection, "boolean");
  }
  check.finish();
}

const CLIENT_OPTIONS = ["groupId", "timeoutMs", "commands", "waitForConnection"];
