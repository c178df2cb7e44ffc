// Hot path: per message. Bench: apps/bench raft. No closures, no promises.
import { type Input, InputKind } from "../../core/input.ts";
import type { IoId } from "../../core/log/log-state.ts";
import type { Message } from "../../core/message.ts";
import type { RaftCore } from "../../core/raft-core.ts";

/** What arrived for a group since its last turn. A list is null while it is empty. */
export class Inbox {
  #messages: Input[] | null = null;
  #inputs: Input[] | null = null;
  #persisted: IoId | null = null;

  message(message: Message): void {
    this.#messages = added(this.#messages, { kind: InputKind.message, message });
  }

  input(input: Input): void {
    this.#inputs = added(this.#inputs, input);
  }

  /** Writes become durable in order: the newest one stands for all before it. */
  persisted(io: IoId): void {
    this.#persisted = io;
  }

  /** Steps everything: messages first, so that they are heard before time is held against their senders. */
  stepInto(core: RaftCore, nowMs: number, wallMs: number): void {
    const messages = this.#messages;
    const inputs = this.#inputs;
    const io = this.#persisted;
    this.#messages = null;
    this.#inputs = null;
    this.#persisted = null;
    stepAll(core, messages, nowMs, wallMs);
    if (io !== null) {
      core.step({ kind: InputKind.persisted, io }, nowMs, wallMs);
    }
    stepAll(core, inputs, nowMs, wallMs);
  }
}

function added(inputs: Input[] | null, input: Input): Input[] {
  inputs?.push(input);
  return inputs ?? [input];
}

function stepAll(core: RaftCore, inputs: Input[] | null, nowMs: number, wallMs: number): void {
  if (inputs !== null) {
    for (const input of inputs) {
      core.step(input, nowMs, wallMs);
    }
  }
}
