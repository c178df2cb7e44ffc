import { randomBytes } from "node:crypto";
import { promises as fs } from "node:fs";
import { connect, createServer, type Server, type Socket } from "node:net";
import { join } from "node:path";
import { messageOf, errorCodeOf } from "@dt/codec/internal";
import { LogError } from "../log-error.ts";
import { type ShortPath, shortPathOf } from "./short-path.ts";
import { execFile } from "node:child_process";
import { promisify } from "node:util";

/** The `statfs` type of btrfs. */
const BTRFS = 0x9123683e;

/**
 * Disables copy-on-write for a new data directory on btrfs. Otherwise a full disk rejects even a
 * vote or a new leader's first entry, although their space is allocated. The files have their own
 * checksums. Does nothing if `chattr` is unavailable.
 */
async function writeInPlace(directory: string): Promise<void> {
  const { type } = await fs.statfs(directory);
  if (type === BTRFS) {
    await promisify(execFile)("chattr", ["+C", directory]).catch(() => {});
  }
}

/** The names that a node or the operating system creates in a data directory. */
const OWN_NAME =
  /^(identity|peers|LOCK|abandoned|dropped|journal-(0|1|life)|bundles(-life)?|[1-9]\d*|.*\.(tmp|broken)|lost\+found)$/;
const OTHERS = 0o077;

/**
 * Removes group and other permissions from the node's files, because earlier versions made them world-readable. The
 * directory itself is restricted only if it contains nothing else. Files of other users are unchanged.
 */
async function closeToOthers(directory: string): Promise<void> {
  const names = await fs.readdir(directory);
  const own = names.filter((name) => OWN_NAME.test(name));
  await Promise.all(own.map((name) => closePath(join(directory, name))));
  if (own.length === names.length) {
    await closePath(directory);
  }
}

async function closePath(path: string): Promise<void> {
  try {
    const { mode } = await fs.lstat(path);
    if ((mode & OTHERS) !== 0) {
      await fs.chmod(path, mode & 0o7700);
    }
  } catch {
    // The file belongs to another user, was deleted, or is on a file system without permissions.
  }
}

const LOCK_NAME = "LOCK";
const UNLISTED_PREFIX = "new-";
/** The longest name: the prefix, a process id, a hyphen and 16 digits. */
const MAX_NAME_BYTES = 4 + 10 + 1 + 16;
/** How long to wait for another contender's decision before reporting the directory as in use. */
const DECISION_MS = 800;
/** How often to make a claim that a new owner removes before it is visible. */
const MAX_CLAIMS = 10;
const OWNED = "owned";

/**
 * An exclusive lock on a data directory, held until it is released or its process exits.
 *
 * Each contender listens on its own uniquely named Unix socket in `LOCK` and only then probes the others. A socket that
 * refuses connections belongs to a dead process and is removed. A live socket belongs to the owner or another
 * contender. Between two contenders, the lower name wins. They cannot miss each other, because each is visible before
 * it probes. A kill needs no cleanup, and a suspended owner keeps the lock because the kernel accepts connections for
 * it.
 *
 * A plain lock file cannot distinguish a dead owner from a new process with the same id. Kernel file locks require
 * native code. Abstract sockets are not visible from another container that mounts the same directory.
 */
export class DirectoryLock {
  readonly #claim: Claim;

  private constructor(claim: Claim) {
    this.#claim = claim;
  }

  /**
   * Locks the directory and restricts its permissions (see `closeToOthers`). Throws DT_LOG_IN_USE
   * with the owner's process id within a second, or DT_LOG_LOCK.
   */
  static async acquire(
    directory: string,
    platform: NodeJS.Platform = process.platform,
  ): Promise<DirectoryLock> {
    try {
      return await this.#acquire(directory, platform);
    } catch (error) {
      if (error instanceof LogError) {
        throw error;
      }
      const reason = messageOf(error);
      throw new LogError({ code: "DT_LOG_LOCK", directory, reason }, { cause: error });
    }
  }

  static async #acquire(directory: string, platform: NodeJS.Platform): Promise<DirectoryLock> {
    const lock = join(directory, LOCK_NAME);
    await fs.mkdir(lock, { recursive: true, mode: 0o700 });
    let claim: Claim | null = null;
    for (let attempt = 0; claim === null && attempt < MAX_CLAIMS; attempt++) {
      claim = await makeClaim(lock, platform);
    }
    if (claim === null) {
      // The socket was swept on every attempt. Each new owner sweeps once, so the lock is heavily contended.
      throw new LogError({ code: "DT_LOG_IN_USE", directory, pid: 0 });
    }
    const held = new DirectoryLock(claim);
    try {
      await outlast(claim, lock, directory);
      claim.isOwner = true;
      for (const socket of claim.waiting) {
        socket.end(OWNED);
      }
      await sweep(lock);
      claim.server.unref();
      await claim.short.close();
      await closeToOthers(directory);
      if (!(await fs.readdir(directory)).includes("identity")) {
        await writeInPlace(directory);
      }
      return held;
    } catch (error) {
      await held.release();
      throw error;
    }
  }

  /** Releases the lock. */
  release(): Promise<void> {
    return closeClaim(this.#claim);
  }
}

interface Claim {
  readonly server: Server;
  /** A path to the lock directory that fits into a socket address. */
  readonly short: ShortPath;
  readonly name: string;
  readonly path: string;
  /** Contenders waiting for this claim's decision. */
  readonly waiting: Set<Socket>;
  isOwner: boolean;
}

/**
 * Listens under a temporary name and then renames the socket, because a socket that is not listening
 * yet would appear dead. Returns null if the socket was removed before the rename.
 */
async function makeClaim(lock: string, platform: NodeJS.Platform): Promise<Claim | null> {
  const name = `${process.pid}-${randomBytes(8).toString("hex")}`;
  const unlisted = UNLISTED_PREFIX + name;
  const short = await shortPathOf(lock, MAX_NAME_BYTES, platform);
  const server = createServer();
  const path = join(lock, name);
  const claim: Claim = { server, short, name, path, waiting: new Set(), isOwner: false };
  server.on("connection", (socket) => notifyContender(claim, socket));
  try {
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      // Under `node:cluster`, a shared socket belongs to the primary, which closes it when the worker disconnects.
      server.listen({ path: join(short.path, unlisted), exclusive: true }, resolve);
    });
    await fs.rename(join(lock, unlisted), path);
    return claim;
  } catch (error) {
    await closeClaim(claim);
    if (errorCodeOf(error) === "ENOENT") {
      return null;
    }
    throw error;
  }
}

/** Notifies a contender when this claim owns the lock. */
function notifyContender(claim: Claim, socket: Socket): void {
  claim.waiting.add(socket);
  socket.unref();
  socket.on("error", () => socket.destroy()); // The contender has disconnected.
  socket.on("close", () => claim.waiting.delete(socket));
  if (claim.isOwner) {
    socket.end(OWNED);
  }
}

async function closeClaim(claim: Claim): Promise<void> {
  await fs.rm(claim.path, { force: true });
  for (const socket of claim.waiting) {
    socket.destroy();
  }
  if (claim.server.listening) {
    await new Promise<void>((resolve) => {
      claim.server.close(() => resolve());
    });
  }
  await claim.short.close();
}

/** Resolves when no other live claim is left. Throws DT_LOG_IN_USE. */
async function outlast(claim: Claim, lock: string, directory: string): Promise<void> {
  for (const other of await fs.readdir(lock)) {
    if (other === claim.name || other.startsWith(UNLISTED_PREFIX)) {
      continue;
    }
    const found = await probe(join(claim.short.path, other), other > claim.name);
    if (found === "dead") {
      await fs.rm(join(lock, other), { force: true });
    } else if (found === "alive") {
      throw new LogError({ code: "DT_LOG_IN_USE", directory, pid: Number.parseInt(other, 10) });
    }
  }
}

/**
 * Probes another claim. With `mayWait`, waits for an undecided claim to win or withdraw. Otherwise
 * any live claim counts as the owner.
 */
function probe(path: string, mayWait: boolean): Promise<"alive" | "dead" | "gone"> {
  return new Promise((resolve, reject) => {
    const socket = connect(path);
    let text = "";
    const deadline = setTimeout(() => finish("alive"), DECISION_MS);
    const finish = (found: "alive" | "dead" | "gone"): void => {
      clearTimeout(deadline);
      socket.destroy();
      resolve(found);
    };
    socket.on("connect", () => {
      if (!mayWait) {
        finish("alive");
      }
    });
    socket.on("data", (chunk) => {
      text += chunk.toString("latin1");
      if (text === OWNED) {
        finish("alive");
      }
    });
    socket.on("end", () => finish("gone"));
    socket.on("error", (error) => {
      switch (errorCodeOf(error)) {
        case "ECONNREFUSED":
          finish("dead");
          return;
        case "ENOENT":
        case "ECONNRESET":
          finish("gone");
          return;
        case "EAGAIN":
          finish("alive"); // Its connection backlog is full.
          return;
        default:
          clearTimeout(deadline);
          reject(error);
      }
    });
  });
}

/** Removes the sockets of contenders that died before they became visible. */
async function sweep(lock: string): Promise<void> {
  for (const name of await fs.readdir(lock)) {
    if (name.startsWith(UNLISTED_PREFIX)) {
      await fs.rm(join(lock, name), { force: true });
    }
  }
}
