import { encodeNothing } from "@dt/codec/internal";
import { type Connection } from "@dt/rpc";
import { PING_COMMAND } from "@dt/rpc/internal";

export const PING_TIMEOUT_MS = 2000;

/** Reports whether the node responds in time, or null if the ping was never sent or its connection was lost. */
export function ping(
  connection: Connection,
  timeoutMs: number,
  onEnd: (isAlive: boolean | null) => void,
): void {
  connection.start(PING_COMMAND, 0, timeoutMs, encodeNothing, null, {
    onReply: () => onEnd(true),
    onFail: (error) =>
      onEnd(error.code === "DT_RPC_TIMEOUT" && error.mayHaveExecuted ? false : null),
  });
}
