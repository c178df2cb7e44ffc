/** The scheduling state of a fiber. */
export type FiberState = "ready" | "running" | "waiting" | "ended";

/** A snapshot of a group's state, as plain data. */
export interface GroupDump {
  readonly name: string;
  readonly stage: "running" | "stopping" | "ending" | "ended";
  readonly queuedTaskCount: number;
  /** In start order. */
  readonly fibers: readonly FiberDump[];
}

/** One fiber in a `GroupDump`. */
export interface FiberDump {
  readonly name: string;
  readonly isDaemon: boolean;
  readonly state: FiberState;
  readonly waitingFor: string | null;
}

/**
 * Formats a dump with one line for the group and one per fiber. It shows what each fiber waits for, but not
 * its stack.
 */
export function formatDump(dump: GroupDump): string {
  const lines = [`group ${dump.name}: ${dump.stage}, ${dump.queuedTaskCount} queued tasks`];
  for (const fiber of dump.fibers) {
    const kind = fiber.isDaemon ? "daemon" : "fiber";
    const wait = fiber.waitingFor === null ? "" : ` for ${fiber.waitingFor}`;
    lines.push(`  ${kind} ${fiber.name}: ${fiber.state}${wait}`);
  }
  return lines.join("\n");
}
