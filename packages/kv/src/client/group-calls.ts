// Hot path: per call.
import type { Decode, Encode } from "@dt/rpc";
import { directoryCommand } from "../command/numbers.ts";
import type { KvError } from "../errors.ts";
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

/** How each kind of call is made when it has no options of its own. */
export interface CallKinds {
  readonly write: ChannelCallOptions;
  readonly read: ChannelCallOptions;
  readonly readAnywhere: ChannelCallOptions;
}

function callKinds({ timeoutMs, session = false }: KvClientOptions): CallKinds {
  const timeout = timeoutMs === undefined ? {} : { timeoutMs };
  const shared = { ...timeout, toError: toKvError, describe: describeArgument };
  const read = { ...shared, idempotent: true };
  return {
    write: { ...shared, idempotent: false, session },
    read,
    readAnywhere: { ...read, anyMember: true },
  };
}

/** Makes the calls of a client to the tree that its options name. */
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

  /** As `KvChannel.gather`. */
  gather(send: () => void): boolean {
    return this.#channel.gather?.(this.#groupId, send) ?? false;
  }

  /** How a read with these options is made. */
  readOf(options: ReadOptions | undefined): ChannelCallOptions {
    const isAnywhere = options?.stale === true || options?.replica === true;
    return isAnywhere ? this.kinds.readAnywhere : this.kinds.read;
  }

  /** Rejects with `wrong`, if there is something, without asking anybody. */
  call<A, T>(
    wrong: KvError | null,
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
    // The stack begins at the method that was called, and the line that called it.
    // oxlint-disable-next-line typescript/unbound-method -- it is only named, not called
    Error.captureStackTrace(error, this.call);
    return Promise.reject(error);
  }
}
