import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseAddress } from "@dt/cluster/internal";
import { RpcClient, RpcError, replayRecording, type ReplayResult } from "@dt/rpc";
import { RecordingReader } from "@dt/rpc/internal";
import type { CliContext } from "../cli-context.ts";
import { CliError, usageError } from "../cli-error.ts";
import { resolveSecurity, type SecurityFlags } from "../client/security-options.ts";
import { CliExit } from "../exit-code.ts";
import { withMq } from "../mq/with-mq.ts";
import { formatTable, printOutput } from "../output.ts";
import { startProgress, type Progress } from "../progress.ts";
import { copyRecording } from "./topic-recording.ts";

const CONNECT_TIMEOUT_MS = 5000;

export interface ReplayFlags extends SecurityFlags {
  readonly topic?: string;
  readonly recording?: string;
  readonly endpoints?: string;
  readonly endpoint: string;
  readonly speed: "recorded" | "max";
  readonly inFlight: number;
  readonly timeout: number;
  readonly output: "table" | "json";
}

export async function replay(
  context: CliContext,
  file: string | undefined,
  options: ReplayFlags,
): Promise<void> {
  const { topic, recording } = options;
  if (topic === undefined && file !== undefined && recording === undefined) {
    await replayFile(context, resolve(context.terminal.cwd, file), file, options);
    return;
  }
  if (topic === undefined || file !== undefined) {
    const message = "pass either a file, or --topic with an optional --recording";
    throw usageError(message);
  }
  const directory = await mkdtemp(join(tmpdir(), "dt-replay-"));
  try {
    const copy = join(directory, "recording");
    await withMq(context, options, true, (mq) => copyRecording(mq, topic, recording, copy));
    await replayFile(context, copy, `topic ${topic}`, options);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** `file` is the name to use in messages. */
async function replayFile(
  context: CliContext,
  path: string,
  file: string,
  options: ReplayFlags,
): Promise<void> {
  const { terminal } = context;
  const address = parseAddress(options.endpoint);
  if (address === null) {
    throw new CliError({ code: "DT_CLI_ENDPOINTS", from: "--endpoint", text: options.endpoint });
  }
  await using client = new RpcClient({
    address,
    identity: { role: "replay" },
    connectTimeoutMs: Math.min(options.timeout, CONNECT_TIMEOUT_MS),
    handshakeTimeoutMs: Math.min(options.timeout, CONNECT_TIMEOUT_MS),
    ...resolveSecurity(options, terminal),
  });
  let progress: Progress | null = null;
  let done = 0;
  try {
    await client.connect({ timeoutMs: 0 });
    const result = await replayRecording({
      file: path,
      client,
      speed: options.speed === "recorded" ? 1 : 0,
      maxInFlight: options.inFlight,
      timeoutMs: options.timeout,
      onProgress: (sent, total) => {
        progress ??= startProgress(terminal.stderr, "replay", total);
        progress.advance(sent - done);
        done = sent;
      },
    });
    stop(progress);
    await printOutput(context, options, result, () => formatResult(result));
    if (result.different + result.missing + result.unsent > 0) {
      context.exitCode = CliExit.failed;
    }
    if (result.unreadBytes > 0 && (await isDamaged(path))) {
      const reason = `the recording is corrupt: its last ${result.unreadBytes} bytes cannot be read and were not replayed`;
      throw new CliError({ code: "DT_CLI_FILE", file, reason });
    }
  } catch (error) {
    stop(progress);
    throw asFileError(error, file);
  }
}

/** A torn last record does not count as corruption. */
async function isDamaged(path: string): Promise<boolean> {
  const reader = await RecordingReader.open(path);
  try {
    while ((await reader.next()) !== null) {
      // Read to the end.
    }
    return reader.isDamaged;
  } finally {
    await reader.close();
  }
}

function stop(progress: Progress | null): void {
  progress?.stop();
}

function asFileError(error: unknown, file: string): unknown {
  return error instanceof RpcError && error.fault.code === "DT_RPC_RECORDING"
    ? new CliError({ code: "DT_CLI_FILE", file, reason: error.fault.problem }, { cause: error })
    : error;
}

function formatResult(result: ReplayResult): string {
  const { differences, ...counts } = result;
  const names = Object.keys(counts) as (keyof typeof counts)[];
  const summary = formatTable(
    ["what", "count"],
    names.map((name) => [name, counts[name]]),
  );
  if (differences.length === 0) {
    return summary;
  }
  const rows = differences.map(({ command, groupId, atMicros, recorded, replayed }) => [
    (atMicros / 1e6).toFixed(6),
    command,
    groupId,
    `${recorded.status} ${recorded.code} ${recorded.bodyBytes}`,
    `${replayed.status} ${replayed.code} ${replayed.bodyBytes}`,
  ]);
  const head = ["second", "command", "group", "recorded", "replayed"];
  return `${summary}\n${formatTable(head, rows)}`;
}
