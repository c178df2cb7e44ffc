import type { BackupOptions, Progress } from "@dt/cluster";
import { offlineQueue } from "@dt/mq/broker";
import { startProgress } from "../progress.ts";
import type { Terminal } from "../terminal.ts";

/** The options with which the backup functions of `@dt/cluster` serve a command on `file`. */
export function backupOptions({ stderr }: Terminal, file: string): BackupOptions {
  const progress = (step: string, total: number): Progress => startProgress(stderr, step, total);
  return { queue: offlineQueue, progress, displayName: file };
}
