import { once } from "node:events";
import { readdir } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { errorCodeOf } from "@dt/codec/internal";
import { shortPathOf } from "../directory/short-path.ts";
import { LogError } from "../log-error.ts";

/** Connection errors of a socket without a listener. */
const NO_LISTENER: readonly string[] = ["ECONNREFUSED", "ECONNRESET", "ENOENT", "ENOTSOCK"];

/**
 * Returns the id of the process that holds the `DirectoryLock` of a data directory, or null. Unlike
 * taking the lock, this changes nothing in the directory. Throws DT_LOG_LOCK.
 */
export async function lockOwner(directory: string): Promise<number | null> {
  const lock = join(directory, "LOCK");
  try {
    for (const name of await readdir(lock)) {
      if (/^\d+-/.test(name) && (await isListening(lock, name))) {
        return Number.parseInt(name, 10);
      }
    }
  } catch (error) {
    if (errorCodeOf(error) !== "ENOENT") {
      throw new LogError(
        { code: "DT_LOG_LOCK", directory, reason: String(error) },
        { cause: error },
      );
    }
  }
  return null;
}

async function isListening(lock: string, name: string): Promise<boolean> {
  const short = await shortPathOf(lock, name.length);
  const socket = connect(join(short.path, name));
  try {
    await once(socket, "connect");
    return true;
  } catch (error) {
    const isBacklogFull = errorCodeOf(error) === "EAGAIN";
    if (!isBacklogFull && !NO_LISTENER.includes(errorCodeOf(error))) {
      throw error;
    }
    return isBacklogFull;
  } finally {
    socket.destroy();
    await short.close();
  }
}
