import { readFileSync } from "node:fs";

const ESTABLISHED = "01";

/**
 * Whether everything written on the single IPv4 connection of a local port has reached the peer.
 * The kernel buffers data beyond the peer's window until the peer reads. Linux only.
 */
export function isSendQueueEmpty(localPort: number): boolean {
  const ending = `:${localPort.toString(16).toUpperCase().padStart(4, "0")}`;
  return readFileSync("/proc/net/tcp", "latin1")
    .split("\n")
    .map((line) => line.trim().split(/\s+/))
    .some(
      ([, local, , state, queues]) =>
        local?.endsWith(ending) && state === ESTABLISHED && queues?.startsWith("00000000:"),
    );
}
