// A redirect makes the client repeat its call. That is safe only if the handler has written nothing, so its writes are counted.
import { AsyncLocalStorage } from "node:async_hooks";
import { CommandTable, type Handler } from "@dt/rpc";

const FIRST_APPLICATION_COMMAND = 256;

/** The writes of one request that are pending, or may have been applied. */
export interface HandlerWrites {
  count: number;
}

/** Null until the first `RaftGroup.write`, so that other programs pay nothing. */
let storage: AsyncLocalStorage<HandlerWrites> | null = null;
/** Shared by the handlers that started before that. */
const earlier: HandlerWrites = { count: 0 };

export function currentWrites(): HandlerWrites {
  return storage?.getStore() ?? earlier;
}

export function countWrite(): HandlerWrites {
  storage ??= new AsyncLocalStorage();
  const writes = currentWrites();
  writes.count++;
  return writes;
}

/** The commands of a group. */
export class GroupCommands extends CommandTable {
  override find(command: number): Handler | null {
    const handler = super.find(command);
    return storage === null || handler === null || command < FIRST_APPLICATION_COMMAND
      ? handler
      : counting(storage, handler);
  }
}

function counting(writes: AsyncLocalStorage<HandlerWrites>, handler: Handler): Handler {
  return (request, body, start, end) =>
    writes.run({ count: 0 }, handler, request, body, start, end);
}
