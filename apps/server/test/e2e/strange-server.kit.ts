import { nodeFileSystem, type FileSystem, type OpenMode, type StoredFile } from "@dt/raft-log-file";
import { FaultInjector } from "@dt/raft-log-file/testing";
import { CONFIG_GROUP_ID, runServer } from "../../src/index.ts";

/** What happens with files of the log, by the variable DT_TEST_STRANGE. */
export type Strange =
  /** The first open of the status meets a SIGHUP. */
  | "hangup"
  /** The first open of the status meets a SIGTERM, and never ends. */
  | "stop-and-hang"
  /** A segment that flushes go to cannot be closed. */
  | "no-close";

const STATUS = `/${CONFIG_GROUP_ID}/status`;
const SEGMENTS = `/${CONFIG_GROUP_ID}/log/`;
const FOREVER_MS = 0x7fff_ffff;
const strange = process.env["DT_TEST_STRANGE"] as Strange;

class StrangeFileSystem extends FaultInjector implements FileSystem {
  #isOpened = false;

  override async open(path: string, mode: OpenMode): Promise<StoredFile> {
    if (strange === "no-close" && mode === "durable" && path.includes(SEGMENTS)) {
      return withoutClose(await super.open(path, mode), path);
    }
    if (!path.endsWith(STATUS)) {
      return super.open(path, mode);
    }
    const isFirst = !this.#isOpened;
    this.#isOpened = true;
    if (isFirst && strange === "hangup") {
      process.kill(process.pid, "SIGHUP");
    }
    if (isFirst && strange === "stop-and-hang") {
      process.kill(process.pid, "SIGTERM");
      await new Promise((resolve) => {
        setTimeout(resolve, FOREVER_MS);
      });
    }
    return super.open(path, mode);
  }
}

/** Closes the file, and says that it could not. */
function withoutClose(file: StoredFile, path: string): StoredFile {
  const close = file.close.bind(file);
  return Object.assign(file, {
    close: async () => {
      await close();
      throw Object.assign(new Error(`EIO: close ${path}`), { code: "EIO" });
    },
  });
}

process.exitCode = await runServer(process.argv.slice(2), {
  fileSystem: new StrangeFileSystem(nodeFileSystem),
});
