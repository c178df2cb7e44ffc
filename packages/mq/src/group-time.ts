/** The time for delays and expiry on a server, which one node's wrong clock does not change. See `RaftGroup.timeMs`. */
export function timeOf(group: { timeMs?(): number }): number {
  return group.timeMs?.() ?? Date.now();
}
