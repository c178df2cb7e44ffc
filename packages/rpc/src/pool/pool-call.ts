// Hot path: per call of a pool.
import { deadlineOf, mayMove } from "../service/failover.ts";
import type { CallCompletion, Encode } from "../outgoing/call-completion.ts";
import type { CallParent } from "../outgoing/call-parent.ts";
import type { RpcError } from "../errors.ts";
import type { PoolEndpoint } from "./pool-endpoint.ts";

/** The part of a pool that its calls use. */
export interface PoolRouter {
  /** Sends the call to an endpoint, or fails it if there is none. */
  route(call: PoolCall): void;
}

/** One call of a pool. It is retried on another endpoint until one accepts it. */
export class PoolCall implements CallCompletion {
  readonly command: number;
  readonly groupId: number;
  readonly timeoutMs: number;
  /** A performance.now() time, or 0 for no deadline. */
  readonly deadlineMs: number;
  readonly encode: Encode<unknown>;
  readonly argument: unknown;
  readonly completion: CallCompletion;
  readonly parent: CallParent | null;
  readonly #router: PoolRouter;
  endpoint: PoolEndpoint | null = null;
  /** The number of endpoints that may still be tried. */
  triesLeft: number;

  constructor(
    router: PoolRouter,
    command: number,
    groupId: number,
    timeoutMs: number,
    encode: Encode<unknown>,
    argument: unknown,
    completion: CallCompletion,
    parent: CallParent | null,
    tries: number,
  ) {
    this.#router = router;
    this.command = command;
    this.groupId = groupId;
    this.timeoutMs = timeoutMs;
    this.deadlineMs = deadlineOf(timeoutMs);
    this.encode = encode;
    this.argument = argument;
    this.completion = completion;
    this.parent = parent;
    this.triesLeft = tries;
  }

  get commandName(): string | null {
    return this.completion.commandName ?? null;
  }

  onReply(body: Buffer, start: number, end: number): unknown {
    this.endpoint?.onReply();
    return this.completion.onReply(body, start, end);
  }

  onFail(error: RpcError): unknown {
    this.endpoint?.onFail(error);
    if (this.triesLeft === 0 || !mayMove(error, this.deadlineMs)) {
      return this.completion.onFail(error);
    }
    this.#router.route(this);
    return undefined;
  }
}
