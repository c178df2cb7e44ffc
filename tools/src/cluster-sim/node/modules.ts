import { EventEmitter } from "node:events";
import real from "node:process";
import { Duplex } from "node:stream";
import { DefaultDeserializer, deserialize, serialize } from "node:v8";
import zlib from "node:zlib";
import { running } from "../runtime/context.ts";
import { CRYPTO, onThreadPool } from "./crypto.ts";
import { FS, FS_PROMISES } from "./files.ts";
import { PROCESS } from "./globals.ts";
import { lookup, Resolver } from "./names.ts";
import { NET } from "./sockets.ts";
import { PERFORMANCE, TIMER_PROMISES, TIMERS } from "./time.ts";

const compressors = Object.entries(zlib).filter(([name]) => name.endsWith("Sync"));

/** The watchdog's thread reports that it runs. It has nothing to detect, because a method takes no virtual time. */
class Worker extends EventEmitter {
  constructor(program: URL | string) {
    super();
    if (!String(program).endsWith("/watchdog-thread.js")) {
      missing("worker_threads.Worker")();
    }
    setImmediate(() => this.emit("message"));
  }

  postMessage(): void {}
  unref(): void {}
}

const MODELS: Readonly<Record<string, object>> = {
  crypto: CRYPTO,
  dns: { lookup, Resolver },
  fs: FS,
  "fs/promises": FS_PROMISES,
  net: NET,
  os: {
    hostname: () => running()?.host.name ?? "",
    networkInterfaces: () => ({}),
    tmpdir: () => "/tmp",
    totalmem: () => 2 ** 33,
    userInfo: () => ({ username: "operator" }),
  },
  perf_hooks: { performance: PERFORMANCE },
  process: PROCESS,
  timers: TIMERS,
  "timers/promises": TIMER_PROMISES,
  // The CLI tries TLS to explain a closed connection. No simulated port accepts it.
  tls: { connect: () => new Duplex().destroy() },
  v8: {
    // V8 stores a whole number in either of two forms, depending on earlier runs. A copy has the short one.
    serialize: (value: unknown) => serialize(deserialize(serialize(value))),
    deserialize,
    DefaultDeserializer,
    getHeapStatistics: () => ({ heap_size_limit: 2 ** 32 }),
  },
  worker_threads: { Worker },
  zlib: {
    crc32: zlib.crc32,
    ...Object.fromEntries(compressors),
    ...Object.fromEntries(
      compressors.map(([name, work]) => [
        name.replace("Sync", ""),
        onThreadPool(work as () => Buffer),
      ]),
    ),
  },
};

/** The replacement for one of Node's modules. A function without a model fails the run, even if its caller catches the error. */
export function modelOf(name: string): object {
  const model: Record<string, unknown> = {};
  for (const [key, { value, enumerable }] of Object.entries(
    Object.getOwnPropertyDescriptors(real.getBuiltinModule(`node:${name}`) ?? {}),
  )) {
    if (key === "promises") {
      model[key] = modelOf(`${name}/promises`);
    } else if (enumerable === true) {
      model[key] =
        typeof value === "function" || value === undefined ? missing(`${name}.${key}`) : value;
    }
  }
  return { ...model, ...MODELS[name] };
}

function missing(name: string): () => never {
  return function () {
    running()?.world.fail("not-simulated", name);
    throw new Error(`${name} is not simulated`);
  };
}
