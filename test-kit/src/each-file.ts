// Vitest runs this file before each test file, also where files share a process.
import { afterAll, inject, vi } from "vitest";
import { cpuMs } from "./cpu-time.ts";

declare module "vitest" {
  interface ProvidedContext {
    hasBuildFailed?: boolean;
  }
  interface TaskMeta {
    /** The CPU time of a file, for the reporter. */
    cpuMs?: number;
  }
}

// Watch mode continues after a failed build.
if (inject("hasBuildFailed") === true) {
  throw new Error("the build failed; its errors are printed above");
}

const startMs = cpuMs();

// oxlint-disable-next-line no-empty-pattern -- vitest reads the names of fixtures from the pattern
afterAll(({}, file) => {
  vi.useRealTimers();
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
  file.meta.cpuMs = cpuMs() - startMs;
});
