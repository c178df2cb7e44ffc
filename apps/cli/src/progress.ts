import type { Progress } from "@dt/cluster";
import { NO_PROGRESS } from "@dt/cluster/internal";
import { Presets, SingleBar } from "cli-progress";
import type { Terminal } from "./terminal.ts";

export type { Progress };

const COUNT_MS = 1000;

/** Prints the count and the rate once a second if the stream is a terminal. */
export function startCount(stream: Terminal["stderr"], what: string): Progress {
  if (stream.isTTY !== true) {
    return NO_PROGRESS(what, 0);
  }
  let count = 0;
  let before = 0;
  const timer = setInterval(() => {
    const rate = (count - before).toLocaleString("en-US");
    stream.write(`\r\x1b[K${count.toLocaleString("en-US")} ${what}, ${rate}/s`);
    before = count;
  }, COUNT_MS);
  return {
    advance: (more) => {
      count += more;
    },
    stop: () => {
      clearInterval(timer);
      stream.write("\r\x1b[K");
    },
  };
}

const ENDING = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Shows a progress bar if the stream is a terminal. */
export function startProgress(stream: Terminal["stderr"], name: string, total: number): Progress {
  if (stream.isTTY !== true) {
    return NO_PROGRESS(name, total);
  }
  const bar = new SingleBar(
    {
      stream: stream as NodeJS.WriteStream,
      format: `${name} {bar} {percentage}% {value}/{total}`,
      hideCursor: true,
      clearOnComplete: false,
    },
    Presets.shades_classic,
  );
  const release = onSignal(() => bar.stop());
  bar.start(total, 0);
  return {
    advance: (count) => bar.increment(count),
    stop: () => {
      release();
      bar.stop();
    },
  };
}

/** Calls `restore` on a signal, then lets the signal terminate the process unless the command handles it. */
function onSignal(restore: () => void): () => void {
  const onEach = (signal: NodeJS.Signals): void => {
    release();
    restore();
    if (process.listenerCount(signal) === 0) {
      process.kill(process.pid, signal);
    }
  };
  const release = (): void => {
    for (const signal of ENDING) {
      process.off(signal, onEach);
    }
  };
  for (const signal of ENDING) {
    process.on(signal, onEach);
  }
  return release;
}
