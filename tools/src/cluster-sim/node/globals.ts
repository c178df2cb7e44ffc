import real from "node:process";
import { current, running } from "../runtime/context.ts";
import { CRYPTO, fraction } from "./crypto.ts";
import { SQLITE } from "./sqlite.ts";
import { PERFORMANCE, TIMERS, uptimeMs, wallMs } from "./time.ts";

const output = { write: (text: string): void => current().onOutput(text) };

function hrtime([seconds, nanos]: [number, number] = [0, 0]): number[] {
  const elapsed = Math.round(uptimeMs() * 1e6) - seconds * 1e9 - nanos;
  return [Math.floor(elapsed / 1e9), elapsed % 1e9];
}

export const PROCESS: object = {
  env: {},
  argv: [],
  execArgv: [],
  platform: "linux",
  arch: real.arch,
  version: real.version,
  versions: real.versions,
  features: { inspector: false },
  nextTick: real.nextTick.bind(real),
  stdout: output,
  stderr: output,
  report: { getReport: () => ({ header: { glibcVersionRuntime: "2" } }) },
  hrtime: Object.assign(hrtime, { bigint: () => BigInt(Math.round(uptimeMs() * 1e6)) }),
  getBuiltinModule: (name: string) =>
    name === "node:sqlite" ? SQLITE : current().world.fail("not-simulated", name),
  get pid(): number {
    return running()?.pid ?? 0;
  },
  cwd: () => "/",
  constrainedMemory: () => 0,
  cpuUsage: () => ({ user: 0, system: 0 }),
  threadCpuUsage: () => ({ user: 0, system: 0 }),
  emitWarning: (warning: string | Error) => output.write(String(warning)),
  exit: (code: number) => current().exit(code),
  on: (name: string, listener: () => void) => current().signals.on(name, listener),
  off: (name: string, listener: () => void) => current().signals.off(name, listener),
  listeners: (name: string) => current().signals.listeners(name),
  listenerCount: (name: string) => current().signals.listenerCount(name),
};

export function replaceGlobals(): void {
  Math.random = fraction;
  AbortSignal.timeout = (ms) => {
    const controller = new AbortController();
    setTimeout(() => controller.abort(new DOMException("timed out", "TimeoutError")), ms);
    return controller.signal;
  };
  const globals = {
    ...TIMERS,
    process: PROCESS,
    performance: PERFORMANCE,
    crypto: CRYPTO,
    Date: class extends Date {
      static override now = wallMs;

      constructor(...args: unknown[]) {
        super(...((args.length > 0 ? args : [wallMs()]) as [number]));
      }
    },
    // The garbage collector must not decide anything.
    WeakRef: class {
      readonly deref: () => object;

      constructor(target: object) {
        this.deref = () => target;
      }
    },
    FinalizationRegistry: class {
      register(): void {}
      unregister(): void {}
    },
  };
  for (const [name, value] of Object.entries(globals)) {
    Object.defineProperty(globalThis, name, { value, writable: true });
  }
}
