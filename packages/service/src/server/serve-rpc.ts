import { formatAddress, type HostPort, isPromise, parseAddress } from "@dt/codec/internal";
import {
  type Interceptor,
  type Logger,
  RpcServer,
  type ServerOptions,
  type ServiceContext,
} from "@dt/rpc";
import { describe, DESCRIBE, describeCommand, isNamed } from "../definition/description.ts";
import { rpcDefinition } from "../definition/rpc-definition.ts";
import type { CallContext, Method, RpcService } from "../definition/service.ts";
import { encodeValue, readInput } from "../definition/values.ts";
import { asRejection, isUnexpected, optionsError } from "../errors.ts";
import { MethodErrors } from "../method-errors.ts";
import { type GatewayOptions, Gateways } from "./caller.ts";
import { loggerOf } from "@dt/rpc/internal";

const DRAIN_MS = 5000;

/** The options of `serve` for a service without state. Those of an `RpcServer` include `tls`, `auth` and `authorize`. */
export interface RpcServeOptions extends ServerOptions, GatewayOptions {
  /** The address as `host:port`. Port 0 selects a free port. */
  readonly listen: string | HostPort;
  /** A logger such as pino. Default: warnings and errors go to standard error. */
  readonly logger?: Logger | null | undefined;
  /** Interceptors of `dt/rpc`, such as `RpcMetrics`. Default: none. */
  readonly interceptors?: readonly Interceptor[] | undefined;
}

/** A server that `serve` has started. */
export interface RunningService extends AsyncDisposable {
  /** The address of this server, for `connect`. */
  readonly endpoint: string;
  /** Completes the calls in flight, and stops. Idempotent. */
  close(): Promise<void>;
}

export async function serveRpc(
  service: RpcService,
  options: RpcServeOptions,
): Promise<RunningService> {
  const {
    listen,
    logger: givenLogger,
    interceptors = [],
    gateways: logins,
    ...serverOptions
  } = options;
  const logger = loggerOf(givenLogger);
  const gateways = new Gateways(logins ?? (options.auth ? [] : ["anonymous:"]));
  const address = addressOf(listen, "listen");
  const server = new RpcServer(serverOptions, { logger, interceptors });
  const errors = new MethodErrors(service.name, logger);
  const implement = (name: string, { schema, run }: Method) => {
    const fail = (err: unknown, rpc: ServiceContext): never => {
      const rejection = asRejection(err, name);
      if (isUnexpected(rejection.code) && !rpc.isCancelled) {
        errors.note(name, err);
      }
      throw rejection;
    };
    // A method that does not wait is answered at once, which costs much less than a promise.
    const respond = (input: unknown, context: CallContext): string | Promise<string> => {
      try {
        const result = run(...([input, context] as never[]));
        return isPromise(result)
          ? Promise.resolve(result)
              .then(encodeResult)
              .catch((err: unknown) => fail(err, context.rpc))
          : encodeResult(result);
      } catch (err) {
        return fail(err, context.rpc);
      }
    };
    return (body: Buffer, rpc: ServiceContext) => {
      const inputStart = gateways.inputStart(body, 0, body.length);
      const caller = gateways.callerOf(rpc.request, body, 0, inputStart);
      const metadata = rpc.request.metadata;
      const context = metadata ? { caller, rpc, metadata } : { caller, rpc };
      const input = readInput(schema, body, inputStart, body.length);
      return isPromise(input)
        ? input.then((valid) => respond(valid, context))
        : respond(input, context);
    };
  };
  const description = describe(service);
  const methods = Object.entries(service.methods);
  server.addService(
    rpcDefinition(service.name, Object.keys(service.methods)),
    Object.fromEntries(methods.map(([name, method]) => [name, implement(name, method)])) as never,
    {
      commands: Object.fromEntries(
        description.methods
          .filter((each) => !isNamed(service.name, each))
          .map(({ name, command }) => [name, command]),
      ),
    },
  );
  const described = Buffer.from(JSON.stringify(description));
  server.commands.onMethod(
    describeCommand(service.name),
    (request) => request.replyBytes(described),
    `${service.name}/${DESCRIBE}`,
  );
  const bound = (await server.listen(address)) as HostPort;
  const close = (): Promise<void> =>
    server.close({ drainMs: DRAIN_MS }).finally(() => errors.flush());
  return {
    endpoint: formatAddress({ ...address, port: bound.port }),
    close,
    [Symbol.asyncDispose]: close,
  };
}

function encodeResult(result: unknown): string {
  return encodeValue(result, "the result");
}

/** Throws DT_RPC_OPTIONS. */
export function addressOf(given: string | HostPort, option: string): HostPort {
  const isAnyPort = typeof given === "string" && given.endsWith(":0");
  const address =
    typeof given === "string" ? parseAddress(isAnyPort ? `${given.slice(0, -1)}1` : given) : given;
  if (address?.host === undefined) {
    throw optionsError(`${option}: must be host:port`);
  }
  return isAnyPort ? { ...address, port: 0 } : address;
}
