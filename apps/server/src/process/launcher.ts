import { isRecord } from "@dt/codec/internal";

/**
 * Set by the process that launches a server with an IPC channel. The channel closes when the
 * launcher exits for any reason, and the server then stops too.
 */
export const LAUNCHED_VARIABLE = "DT_LAUNCHED";

/** The message that the server sends to its launcher. */
export interface ServingMessage {
  readonly type: "serving";
  readonly port: number;
}

export function isServingMessage(message: unknown): message is ServingMessage {
  return isRecord(message) && message["type"] === "serving" && typeof message["port"] === "number";
}

export function isLaunched(): boolean {
  return process.env[LAUNCHED_VARIABLE] === "1" && process.connected;
}

export function notifyLauncher(message: ServingMessage): void {
  if (isLaunched()) {
    // Ignore errors: a launcher that has exited is detected by the disconnect.
    process.send?.(message, undefined, undefined, () => undefined);
  }
}

/** Calls back with every message from the launcher. */
export function onLauncherMessage(listener: (message: unknown) => void): void {
  if (isLaunched()) {
    process.on("message", listener);
  }
}

/** Calls back when the launcher exits or closes the channel, immediately if that has already happened. */
export function onLauncherGone(listener: () => void): void {
  if (process.env[LAUNCHED_VARIABLE] !== "1") {
    return;
  }
  if (process.connected) {
    process.once("disconnect", listener);
  } else {
    listener();
  }
}

/** Closes the channel, which would keep the process alive. */
export function leaveLauncher(): void {
  if (isLaunched()) {
    process.disconnect?.();
  }
}
