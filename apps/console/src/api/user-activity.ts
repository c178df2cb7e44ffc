const IDLE_MS = 60_000;

let usedMs = performance.now();
for (const kind of ["pointerdown", "pointermove", "keydown"]) {
  window.addEventListener(kind, () => (usedMs = performance.now()), { capture: true });
}

/** Whether the user has interacted with the page in the last minute. */
export function isUserActive(): boolean {
  return performance.now() - usedMs < IDLE_MS;
}
