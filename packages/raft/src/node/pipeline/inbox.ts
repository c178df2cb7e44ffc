// Hot path: per message. Bench: apps/bench raft. No closures, no promises.
import { type Input, InputKind } from "../../core/input.ts";
import type { IoId } from "../../core/log/log-state.ts";
import type { Message } from "../../core/message.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import { added } from "../../entry/short-lists.ts";

/** The inputs that arrived since the group's last turn. An empty list is null. */
export class Inbox {
  /** The first message, which is usually the only one, and the later ones. */
  #message: Input | null = null;
  #messages: Input[] | null = null;
  #inputs: Input[] | null = null;
  #persisted: IoId | null = null;

  message(message: Message): void {
    const input = { kind: InputKind.message, message };
    if (this.#message === null) {
      this.#message = input;
    } else {
      this.#messages = added(this.#messages, input);
    }
  }

  input(input: Input): void {
    this.#inputs = added(this.#inputs, input);
  }

  /** Writes become durable in order, so the latest one implies all earlier ones. */
  persisted(io: IoId): void {
    this.#persisted = io;
  }

  /** Steps the core with all inputs. Messages go before ticks, so that their senders do not time out. */
  stepInto(core: RaftCore, nowMs: number, wallMs: number): void {
    const message = this.#message;
    const messages = this.#messages;
    const inputs = this.#inputs;
    const io = this.#persisted;
    this.#message = null;
    this.#messages = null;
    this.#inputs = null;
    this.#persisted = null;
    if (message !== null) {
      core.step(message, nowMs, wallMs);
    }
    stepAll(core, messages, nowMs, wallMs);
    if (io !== null) {
      core.step({ kind: InputKind.persisted, io }, nowMs, wallMs);
    }
    stepAll(core, inputs, nowMs, wallMs);
  }
}

function stepAll(core: RaftCore, inputs: Input[] | null, nowMs: number, wallMs: number): void {
  if (inputs !== null) {
    for (const input of inputs) {
      core.step(input, nowMs, wallMs);
    }
  }
}
