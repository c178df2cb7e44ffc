// `node:crypto` with the seeded randomness of the current process.
import { createHash, createHmac, hash, pbkdf2Sync, timingSafeEqual } from "node:crypto";
import { running } from "../runtime/context.ts";

export function fraction(): number {
  return running()?.random.fraction() ?? 0.5;
}

/** Turns a function into one that takes a callback, as if it ran on the thread pool. */
export function onThreadPool<A extends unknown[]>(
  work: (...args: A) => unknown,
): (...args: unknown[]) => void {
  return (...args) => {
    const done = args.pop() as (error: unknown, result?: unknown) => void;
    void new Promise((resolve) => setTimeout(resolve, 1))
      .then(() => work(...(args as A)))
      .then((result) => done(null, result), done);
  };
}

function randomFillSync<T extends ArrayBufferView>(
  view: T,
  start: number = 0,
  size: number = view.byteLength - start,
): T {
  const pattern = Uint8Array.from({ length: Math.min(size + 1, 4096) }, () => fraction() * 256);
  Buffer.from(view.buffer, view.byteOffset + start, size).fill(pattern);
  return view;
}

const bytesOf = (size: number): Buffer => randomFillSync(Buffer.alloc(size));

/** Logins would otherwise take much of a run's time. */
const derivedKeys = new Map<string, Buffer>();

function deriveKey(...args: Parameters<typeof pbkdf2Sync>): Buffer {
  const id = JSON.stringify(args);
  const key = derivedKeys.get(id) ?? pbkdf2Sync(...args);
  derivedKeys.set(id, key);
  return Buffer.from(key);
}

export const CRYPTO: object = {
  createHash,
  createHmac,
  hash,
  timingSafeEqual,
  randomFillSync,
  getRandomValues: randomFillSync,
  pbkdf2: onThreadPool(deriveKey),
  randomBytes: (size: number, done?: unknown) =>
    done === undefined ? bytesOf(size) : onThreadPool(bytesOf)(size, done),
  randomInt: (one: number, other: number = 0) =>
    Math.min(one, other) + Math.floor(fraction() * Math.abs(one - other)),
  randomUUID: () =>
    bytesOf(15)
      .toString("hex")
      .replace(/(.{8})(.{4})(.{3})(.{3})/u, "$1-$2-4$3-8$4-"),
};
