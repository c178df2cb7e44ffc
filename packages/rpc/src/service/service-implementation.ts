import type { ServiceContext } from "./service-context.ts";
import type {
  MethodDefinition,
  RequestOf,
  ResponseOf,
  MethodKey,
  ServiceDefinition,
} from "./service-definition.ts";

type Eventually<T> = T | Promise<T>;

/**
 * The server-side signature of a method.
 *
 * - Unary: `(request, context) => response`
 * - Server streaming: `(request, context) => responses`
 * - Client streaming: `(requests, context) => response`
 * - Bidirectional: `(requests, context) => responses`
 *
 * `requests` ends after the caller's last message, and throws an RpcError if the call is cancelled. Responses are
 * pulled from the iterable as fast as the caller reads them. On cancellation, the iterable's `return` is called.
 */
export type MethodImplementation<M extends MethodDefinition> = M["requestStream"] extends true
  ? M["responseStream"] extends true
    ? (
        requests: AsyncIterable<RequestOf<M>>,
        context: ServiceContext,
      ) => AsyncIterable<ResponseOf<M>>
    : (requests: AsyncIterable<RequestOf<M>>, context: ServiceContext) => Eventually<ResponseOf<M>>
  : M["responseStream"] extends true
    ? (request: RequestOf<M>, context: ServiceContext) => AsyncIterable<ResponseOf<M>>
    : (request: RequestOf<M>, context: ServiceContext) => Eventually<ResponseOf<M>>;

/** The implementation of a service, with one function for each method. */
export type ServiceImplementation<D extends ServiceDefinition> = {
  readonly [K in MethodKey<D>]: MethodImplementation<D["methods"][K]>;
};
