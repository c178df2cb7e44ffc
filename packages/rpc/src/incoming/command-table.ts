import { is } from "@dt/codec/internal";
import { FIRST_USER_COMMAND, MAX_COMMAND } from "../wire/frame.ts";
import { checker } from "../util/option-check.ts";
import { methodId } from "../wire/method-id.ts";
import { MethodHandlers } from "./method-handlers.ts";
import type { Encode } from "../outgoing/call-completion.ts";
import type { IncomingRequest, AsyncHandler, Handler } from "../api.ts";
import type * as api from "../api.ts";

/** A page of the table holds 2^PAGE_BITS commands. */
const PAGE_BITS = 6;
const PAGE_MASK = (1 << PAGE_BITS) - 1;
const NO_HANDLERS: readonly null[] = Array.from({ length: 1 << PAGE_BITS }, () => null);

export class CommandTable implements api.CommandTable {
  /** Paged, because method commands are high and sparse, and a process may have thousands of tables. */
  readonly #pages: (readonly (Handler | null)[])[] = [];
  /** Caches the last lookup. With thousands of tables, the pages are not in the CPU cache. */
  #lastCommand = -1;
  #lastHandler: Handler | null = null;
  /** Created lazily. */
  #names: Map<number, string | MethodHandlers> | null = null;
  note: Encode<IncomingRequest> | null = null;

  on(command: number, handler: Handler | AsyncHandler, name: string | null = null): this {
    if (!Number.isInteger(command) || command < FIRST_USER_COMMAND || command > MAX_COMMAND) {
      throw new RangeError(
        `command ${command} is not within ${FIRST_USER_COMMAND}..${MAX_COMMAND}`,
      );
    }
    checker.check({ handler, name }, { handler: is.func, name: is.nullable(is.string) });
    if (this.find(command) !== null) {
      throw new Error(`command ${command} already has a handler`);
    }
    // The caller checks for a returned promise.
    this.#put(command, handler as Handler);
    if (name !== null) {
      this.#names ??= new Map();
      this.#names.set(command, name);
    }
    return this;
  }

  onMethod(command: number, handler: Handler, name: string): void {
    let shared = this.#names?.get(command);
    if (!(shared instanceof MethodHandlers)) {
      shared = new MethodHandlers();
      this.on(command, shared.handle);
      this.#names ??= new Map();
      this.#names.set(command, shared);
    }
    shared.methods.push({ id: methodId(name), name, handler });
  }

  acceptsMethod(command: number, name: string): boolean {
    const shared = this.#names?.get(command);
    return shared instanceof MethodHandlers
      ? shared.find(methodId(name)) === null
      : this.find(command) === null;
  }

  off(command: number): void {
    if (this.find(command) !== null) {
      this.#put(command, null);
      this.#names?.delete(command);
    }
  }

  find(command: number): Handler | null {
    if (command !== this.#lastCommand) {
      this.#lastCommand = command;
      this.#lastHandler = this.#pages[command >>> PAGE_BITS]?.[command & PAGE_MASK] ?? null;
    }
    return this.#lastHandler;
  }

  nameOf(command: number, id: number = 0): string | null {
    const named = this.#names?.get(command);
    return (named instanceof MethodHandlers ? named.find(id)?.name : named) ?? null;
  }

  withoutHandlers(): CommandTable {
    const table = new CommandTable();
    // Methods must not keep their handlers alive.
    table.#names =
      this.#names &&
      new Map(
        Array.from(this.#names, ([command, named]) => [
          command,
          typeof named === "string" ? named : named.withoutHandlers(),
        ]),
      );
    return table;
  }

  #put(command: number, handler: Handler | null): void {
    const at = command >>> PAGE_BITS;
    while (this.#pages.length <= at) {
      this.#pages.push(NO_HANDLERS);
    }
    this.#pages[at] = (this.#pages[at] ?? NO_HANDLERS).with(command & PAGE_MASK, handler);
    this.#lastCommand = -1;
  }
}
