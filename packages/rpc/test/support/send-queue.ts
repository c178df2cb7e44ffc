import { readFileSync } from "node:fs";

const ESTABLISHED = "01";

/**
 * Whether all that the one IPv4 connection of a local port has written has reached its peer. The kernel takes
 * more than the peer's window lets through, and keeps the rest until the peer reads. Linux only.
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
