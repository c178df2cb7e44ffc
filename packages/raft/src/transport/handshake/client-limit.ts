import { Status, type Rejection } from "@dt/rpc";
import { memoryBudget } from "@dt/rpc/internal";

/** An idle connection takes about this much, which the memory budget does not count. */
const BUDGET_BYTES_PER_CONNECTION = 32 << 10;
const MIN_CONNECTIONS = 4096;

/** Rejects a client if the node has as many connections as its memory allows. */
export function rejectExcessClient(connections: number): Rejection | null {
  const affordable = Math.floor(memoryBudget.limitBytes / BUDGET_BYTES_PER_CONNECTION);
  const limit = Math.max(MIN_CONNECTIONS, affordable);
  const message = `the node has reached its limit of ${limit} connections`;
  return connections < limit
    ? null
    : { status: Status.flowControl, code: "DT_RPC_TOO_MANY_CONNECTIONS", message };
}
