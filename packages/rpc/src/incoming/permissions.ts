// Hot path with `authorize`: per request. No closures, no promise where none was returned.
import { isPromise } from "../util/is-promise.ts";
import { ServiceError } from "../service/service-error.ts";
import type { AsyncAuthorize } from "../auth/authorize.ts";
import type { Counters } from "../counters.ts";
import type { PeerInfo } from "../handshake/peer.ts";
import type { ErrorLog } from "../logging/error-log.ts";

/** A ServiceError is a denial with a message for the peer. */
export type Decision = boolean | ServiceError;

/** Applies the application's `authorize` to the peer of one connection. Only `true` allows a request. */
export class Permissions {
  readonly #authorize: AsyncAuthorize;
  readonly #peer: PeerInfo;
  readonly #counters: Counters;
  readonly #errorLog: ErrorLog;

  constructor(authorize: AsyncAuthorize, peer: PeerInfo, counters: Counters, errorLog: ErrorLog) {
    this.#authorize = authorize;
    this.#peer = peer;
    this.#counters = counters;
    this.#errorLog = errorLog;
  }

  decide(command: number, groupId: number): Decision | Promise<Decision> {
    try {
      const { identity, address } = this.#peer;
      const result: unknown = this.#authorize(identity, command, groupId, address);
      return result === true || (isPromise(result) && this.#decideLater(result, command, groupId));
    } catch (error) {
      return this.#failed(error, command, groupId);
    }
  }

  async #decideLater(
    result: PromiseLike<unknown>,
    command: number,
    groupId: number,
  ): Promise<Decision> {
    try {
      return (await result) === true;
    } catch (error) {
      return this.#failed(error, command, groupId);
    }
  }

  #failed(error: unknown, command: number, groupId: number): Decision {
    if (error instanceof ServiceError) {
      return error;
    }
    this.#counters.handlerErrors++;
    this.#errorLog.report(
      error,
      { command, groupId, address: this.#peer.address },
      "authorization callback failed",
    );
    return false;
  }
}
