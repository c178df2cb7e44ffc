import { forgetAbort, listenForAbort } from "../util/abort-listeners.ts";
import { RpcError, noConnection } from "../errors.ts";
import { ServiceContext } from "./service-context.ts";
import type { Connection } from "../api.ts";
import type { MethodCallOptions } from "../outgoing/call-options.ts";
import { mergeMetadata, type Metadata } from "../wire/metadata.ts";

/**
 * The target of typed calls: a connection, or an object such as an RpcClient whose `connection` is read for each call.
 */
export type Channel = Connection | { readonly connection: Connection | null };

/** Throws DT_RPC_NOT_CONNECTED, or DT_RPC_CLOSED after the channel's `close`. */
export function connectionOf(channel: Channel): Connection {
  const connection = "connection" in channel ? channel.connection : channel;
  if (connection === null) {
    const isClosed = "isClosed" in channel && channel.isClosed === true;
    throw new RpcError(noConnection(isClosed, "any peer of the channel"));
  }
  return connection;
}

/** A context or a request that is passed as the options of a call does not pass on its own metadata. */
export function metadataIn(
  options: { readonly metadata?: Metadata | undefined } | undefined,
): Metadata | undefined {
  return options?.metadata === undefined || "connection" in options
    ? undefined
    : (options.metadata ?? undefined);
}

/** Copies the metadata, because the call may be sent later. */
export function withMetadata(options: MethodCallOptions, defaults?: Metadata): MethodCallOptions {
  if (defaults === undefined && options.metadata === undefined) {
    return options;
  }
  const { timeoutMs, signal, parent, waitForConnection } = options;
  const metadata = mergeMetadata(defaults, metadataIn(options));
  return { timeoutMs, signal, parent, waitForConnection, metadata } as MethodCallOptions;
}

/** Receives the outcome of a call, so that a pool can avoid a server that is not serving. */
export interface CallHealth {
  onReply(): void;
  onFail(error: RpcError): void;
}

/** The endpoint of each connection that belongs to a pool. */
export const POOLED: WeakMap<Connection, CallHealth> = new WeakMap();

/** The abort signals of one call: its own and its parent's, if present. */
export class CallSignals {
  readonly #signals: readonly AbortSignal[];
  readonly #onAbort: (reason: unknown) => void;
  readonly #timeoutMs: number;
  #isListening = false;

  constructor(options: MethodCallOptions, onAbort: (reason: unknown) => void) {
    const { signal, parent } = options;
    const both = [signal, parent instanceof ServiceContext ? parent.signal : null];
    this.#signals = both.filter((each) => each !== undefined && each !== null);
    this.#onAbort = onAbort;
    this.#timeoutMs = options.timeoutMs ?? 0;
  }

  /** Throws when the call must not start: DT_RPC_CANCELLED, and a RangeError for a NaN timeout. */
  check(): void {
    if (Number.isNaN(this.#timeoutMs)) {
      throw new RangeError("timeoutMs must not be NaN");
    }
    for (const signal of this.#signals) {
      if (signal.aborted) {
        const fault = { code: "DT_RPC_CANCELLED", wasSent: false } as const;
        throw new RpcError(fault, { cause: signal.reason });
      }
    }
  }

  listen(): void {
    this.#isListening = true;
    for (const signal of this.#signals) {
      listenForAbort(signal, this.#listener);
    }
  }

  /** Removes the listeners once the call has completed. */
  forget(): void {
    if (this.#isListening) {
      this.#isListening = false;
      for (const signal of this.#signals) {
        forgetAbort(signal, this.#listener);
      }
    }
  }

  readonly #listener = ({ reason }: AbortSignal): void => {
    this.forget();
    this.#onAbort(reason);
  };
}
