import { ServiceError } from "./service/service-error.ts";
import { Status, errorStatus } from "./status.ts";
import type { ControlFrames } from "./control-frames.ts";
import type { Counters } from "./counters.ts";
import type { Replies } from "./replies.ts";
import type { RequestHead } from "./request-head.ts";
import type { Verdict } from "./permissions.ts";

/** Tells the peer of what reaches no handler: a request is answered, a one-way is nacked. */
export class Refusals {
  readonly #replies: Replies;
  readonly #control: ControlFrames;
  readonly #counters: Counters;

  constructor(replies: Replies, control: ControlFrames, counters: Counters) {
    this.#replies = replies;
    this.#control = control;
    this.#counters = counters;
  }

  /** `status` is that of the route. */
  unroutable({ command, groupId, seq }: RequestHead, status: Status): void {
    const replies = this.#replies;
    this.#counters.unroutable++;
    if (seq === 0) {
      this.#control.nack(groupId, status, command);
    } else if (status === Status.groupNotFound) {
      replies.refuse(command, seq, status, "DT_RPC_GROUP_NOT_FOUND", `no group ${groupId}`);
    } else if (status === Status.groupStopped) {
      replies.refuse(command, seq, status, "DT_RPC_GROUP_STOPPED", `group ${groupId} is stopping`);
    } else {
      replies.refuse(command, seq, status, "DT_RPC_UNKNOWN_COMMAND", `no command ${command}`);
    }
  }

  denied({ command, groupId, seq }: RequestHead, verdict: Verdict): void {
    this.#counters.unroutable++;
    if (seq === 0) {
      this.#control.nack(groupId, Status.denied, command);
    } else if (verdict instanceof ServiceError) {
      const { status, code, message } = verdict;
      this.#replies.refuseAs(command, seq, errorStatus(status), String(code), message);
    } else {
      const message = `command ${command} is not allowed`;
      this.#replies.refuse(command, seq, Status.denied, "DT_RPC_DENIED", message);
    }
  }

  /** Too much is under way. */
  full({ command, groupId, seq }: RequestHead, message: string): void {
    this.#counters.flowControlRefusals++;
    if (seq === 0) {
      this.#control.nack(groupId, Status.flowControl, command);
    } else {
      this.#replies.refuse(command, seq, Status.flowControl, "DT_RPC_RECEIVER_FULL", message);
    }
  }
}
