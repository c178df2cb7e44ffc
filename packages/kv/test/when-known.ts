/** Retries a first call until the group has reached the required feature level. */
export async function whenKnown<T>(call: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      const text = String(error);
      if (!text.includes("DT_KV_UNKNOWN_COMMAND") && !text.includes("DT_RAFT_ENTRY_UNKNOWN")) {
        throw error;
      }
    }
  }
}
