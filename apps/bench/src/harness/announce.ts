/** Sends this process's address to the parent, and exits when the parent disconnects. */
export function announce(address: unknown): void {
  process.on("disconnect", () => {
    // Avoid process.exit, which can deadlock on Node 26.10: it joins the compiler threads, and one of
    // them may be waiting for a garbage collection on this thread. Nothing needs cleanup.
    process.kill(process.pid, "SIGKILL");
  });
  process.send?.(address);
}
