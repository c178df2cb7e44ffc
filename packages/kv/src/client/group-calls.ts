// Hot path: per call.
import { nameCommands } from "@dt/raft/internal";
import { Status, type Decode, type Encode, type RpcError } from "@dt/rpc";
import { directoryCommand, KvCommand } from "../command/numbers.ts";
import { ResponseDecoder } from "./response-decoder.ts";
import type { ChannelCallOptions, KvChannel } from "./channel.ts";
import { badOptions, toKvError } from "./client-check.ts";
import {
  withOwn,
  type KvCallOptions,
  type KvClientOptions,
  type ReadOptions,
} from "./client-options.ts";
import { describeArgument } from "./describe-argument.ts";

nameCommands("kv", KvCommand);

/** The default channel options for each kind of call. */
export interface CallKinds {
  readonly write: ChannelCallOptions;
  readonly read: ChannelCallOptions;
  readonly readAnywhere: ChannelCallOptions;
}

/** The leader checks permissions, quotas, size limits and its support for a command before it proposes a write. */
function isEarlyRejection({ status }: RpcError): boolean {
  return status === Status.denied || status === Status.notSupported;
}

function callKinds({ timeoutMs, session = false }: KvClientOptions): CallKinds {
  const timeout = timeoutMs === undefined ? {} : { timeoutMs };
  const shared = { ...timeout, toError: toKvError, describe: describeArgument };
  const read = { ...shared, idempotent: true };
  return {
    write: { ...shared, idempotent: false, session, isEarlyRejection },
    read,
    readAnywhere: { ...read, anyMember: true },
  };
}

/** Sends a client's calls to the tree selected by its options. */
export class GroupCalls {
  readonly kinds: CallKinds;
  readonly responses: ResponseDecoder = new ResponseDecoder();
  readonly #channel: KvChannel;
  readonly #groupId: number;
  readonly #isDirectory: boolean;

  constructor(channel: KvChannel, options: KvClientOptions) {
    this.kinds = callKinds(options);
    this.#channel = channel;
    this.#groupId = options.groupId;
    this.#isDirectory = options.tree === "directory";
  }

  numberOf(command: number): number {
    return this.#isDirectory ? directoryCommand(command) : command;
  }

  /** See `KvChannel.gather`. */
  gather(send: () => void): boolean {
    return this.#channel.gather?.(this.#groupId, send) ?? false;
  }

  /** Returns the channel options for a read. */
  readOf(options: ReadOptions | undefined): ChannelCallOptions {
    const isAnywhere = options?.stale === true || options?.replica === true;
    return isAnywhere ? this.kinds.readAnywhere : this.kinds.read;
  }

  /** If `wrong` is set, rejects with it without sending a request. */
  call<A, T>(
    wrong: Error | null,
    command: number,
    encode: Encode<A>,
    argument: A,
    decode: Decode<T>,
    kind: ChannelCallOptions,
    own: KvCallOptions | undefined,
  ): Promise<T> {
    const error = wrong ?? badOptions(own);
    if (error === null) {
      const options = withOwn(kind, own);
      const number = this.numberOf(command);
      return this.#channel.call(number, this.#groupId, encode, argument, decode, options);
    }
    // Start the stack trace at the client method that was called.
    // oxlint-disable-next-line typescript/unbound-method -- it is only named, not called
    Error.captureStackTrace(error, this.call);
    return Promise.reject(error);
  }
}
