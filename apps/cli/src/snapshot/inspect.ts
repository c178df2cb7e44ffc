import { inspectSnapshots, verifySnapshot } from "@dt/raft-log-file/internal";
import type { CliContext } from "../cli-context.ts";
import { CliExit } from "../exit-code.ts";
import { findDataDirectory } from "../log/data-directory.ts";
import { formatTable, type OutputOptions, printOutput } from "../output.ts";
import { startProgress } from "../progress.ts";

interface Row {
  readonly groupId: number;
  readonly id: string;
  readonly index: number;
  readonly term: number;
  readonly bytes: number;
  readonly time: string;
  readonly path: string;
  readonly state: string;
}

/** Exits with 1 if a snapshot directory is unusable. */
export async function listSnapshots(
  context: CliContext,
  name: string,
  options: OutputOptions,
): Promise<void> {
  await show(context, name, options, () => Promise.resolve("finished"));
}

/** Exits with 1 if a snapshot is corrupt. */
export async function verifySnapshots(
  context: CliContext,
  name: string,
  options: OutputOptions,
): Promise<void> {
  const { cwd, stderr } = context.terminal;
  const directory = findDataDirectory(cwd, name);
  const { snapshots } = await inspectSnapshots(directory);
  const total = snapshots.reduce((sum, { meta }) => sum + meta.byteLength, 0);
  const progress = startProgress(stderr, "snapshots", total);
  try {
    await show(context, name, options, async (groupId, id) => {
      const fault = await verifySnapshot(directory, groupId, id, (bytes) =>
        progress.advance(bytes),
      );
      return fault === null ? "good" : fault.code;
    });
  } finally {
    progress.stop();
  }
}

async function show(
  context: CliContext,
  name: string,
  options: OutputOptions,
  stateOf: (groupId: number, id: string) => Promise<string>,
): Promise<void> {
  const { cwd } = context.terminal;
  const found = await inspectSnapshots(findDataDirectory(cwd, name));
  const rows: Row[] = [];
  for (const { groupId, meta, path } of found.snapshots) {
    const { id, index, term, byteLength: bytes, timestampMs } = meta;
    const time = new Date(timestampMs).toISOString();
    rows.push({ groupId, id, index, term, bytes, time, path, state: await stateOf(groupId, id) });
  }
  const { damaged, leftovers } = found;
  await printOutput(context, options, { snapshots: rows, damaged, leftovers }, () =>
    describe(rows, damaged, leftovers),
  );
  if (damaged.length > 0 || rows.some(({ state }) => state.startsWith("DT_"))) {
    context.exitCode = CliExit.failed;
  }
}

function describe(
  rows: readonly Row[],
  damaged: readonly string[],
  leftovers: readonly string[],
): string {
  const table = formatTable(
    ["group", "index", "term", "bytes", "time", "id", "state"],
    rows.map((row) => [row.groupId, row.index, row.term, row.bytes, row.time, row.id, row.state]),
  );
  const notes = [
    ...damaged.map((path) => `corrupt: ${path}\n`),
    ...leftovers.map((path) => `incomplete: ${path}\n`),
  ];
  return `${table}${notes.join("")}`;
}
