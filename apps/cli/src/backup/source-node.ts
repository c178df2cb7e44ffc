import { setTimeout as sleep } from "node:timers/promises";
import { createClient, RpcClient, RpcError, Status, type ClientOptions } from "@dt/rpc";
import {
  BACKUP_COMMANDS,
  BackupDefinition,
  type BackupEntries,
  type BackupHead,
  type BackupPart,
  type HostPort,
} from "@dt/server";
import { CliError } from "../cli-error.ts";
import { within, type TimeLimit } from "../client/time-limit.ts";

/** A snapshot, or entries of the log; the content is to be read whole before the next part. */
export type SentPart = { readonly content: AsyncIterable<Buffer> } & (
  | { readonly head: BackupHead }
  | { readonly entries: BackupEntries }
);

/** What a node sends of a group. */
export interface Sending {
  readonly parts: AsyncIterable<SentPart>;
  close(): Promise<void>;
}

/** What is wanted of a group. */
export interface Wanted {
  readonly groupId: number;
  /** Also the log, where that is the data. */
  readonly withLog: boolean;
}

const CONNECT_TIMEOUT_MS = 2000;
const CLOSE_TIMEOUT_MS = 250;
const PAUSE_MS = 200;

/** Any node will do; one that is down, or cannot find the leader, is passed over until the time is over. */
export async function firstToSend(
  addresses: readonly HostPort[],
  wanted: Wanted,
  rpc: Omit<ClientOptions, "address">,
  time: TimeLimit,
): Promise<Sending> {
  for (;;) {
    let failure: unknown = null;
    for (const { host, port } of addresses) {
      try {
        const connectTimeoutMs = Math.min(CONNECT_TIMEOUT_MS, time.leftMs());
        return await ask({ ...rpc, connectTimeoutMs, address: { host, port } }, wanted, time);
      } catch (error) {
        // What a node says tells more than that another one is down.
        failure = failure === null || isAnswer(error) ? error : failure;
      }
    }
    if (time.leftMs() <= PAUSE_MS || !isTransient(failure)) {
      throw failure;
    }
    await sleep(PAUSE_MS);
  }
}

async function ask(
  options: ClientOptions,
  { groupId, withLog }: Wanted,
  time: TimeLimit,
): Promise<Sending> {
  const client = new RpcClient(options);
  const close = async (): Promise<void> => void (await within(client.close(), CLOSE_TIMEOUT_MS, 0));
  try {
    await client.connect();
    const service = createClient(BackupDefinition, client, {
      groupId,
      commands: BACKUP_COMMANDS,
    });
    const parts = partsOf(inTime(service.save({ withLog }), time));
    const first = await parts.next();
    if (first.done === true) {
      throw new RpcError({ code: "DT_RPC_TIMEOUT", timeoutMs: time.timeoutMs, wasSent: true });
    }
    return { parts: continued(first.value, parts), close };
  } catch (error) {
    await close();
    throw explained(error);
  }
}

async function* continued<T>(first: T, rest: AsyncIterable<T>): AsyncGenerator<T> {
  yield first;
  yield* rest;
}

export async function* partsOf(messages: AsyncGenerator<BackupPart>): AsyncGenerator<SentPart> {
  try {
    for (let next = await messages.next(); next.done !== true; next = await messages.next()) {
      const { head, entries } = next.value;
      if (head !== undefined) {
        yield { head, content: contentOf(messages, head.byteLength) };
      } else if (entries !== undefined) {
        yield { entries, content: contentOf(messages, entries.byteLength) };
      }
    }
  } finally {
    await messages.return(undefined);
  }
}

async function* contentOf(
  messages: AsyncIterator<BackupPart>,
  byteLength: number,
): AsyncGenerator<Buffer> {
  for (let left = byteLength; left > 0;) {
    const next = await messages.next();
    if (next.done === true) {
      throw new Error(`the node has sent ${left} bytes less than it was to send`);
    }
    const { content } = next.value;
    left -= content.length;
    yield Buffer.from(content.buffer, content.byteOffset, content.length);
  }
}

/** What comes: the first message within the time of the command, the others with no longer pause than that. */
async function* inTime<T>(messages: AsyncIterator<T>, time: TimeLimit): AsyncGenerator<T> {
  const { timeoutMs } = time;
  try {
    for (let leftMs = time.leftMs(); ; leftMs = timeoutMs) {
      const next = await within(messages.next(), leftMs, null);
      if (next === null) {
        throw new RpcError({ code: "DT_RPC_TIMEOUT", timeoutMs, wasSent: true });
      }
      if (next.done === true) {
        return;
      }
      yield next.value;
    }
  } finally {
    await messages.return?.();
  }
}

function isAnswer(error: unknown): boolean {
  return !(error instanceof RpcError) || error.remoteCode !== null;
}

/** Another try, or another node, may do better. */
export function isTransient(error: unknown): boolean {
  const lasting: readonly (Status | null)[] = [
    Status.unauthenticated,
    Status.denied,
    Status.notSupported,
  ];
  return error instanceof RpcError && !lasting.includes(error.status);
}

function explained(error: unknown): unknown {
  if (!(error instanceof RpcError) || error.remoteCode !== "DT_RPC_UNKNOWN_COMMAND") {
    return error;
  }
  const message =
    "the node runs a version that sends no backups: save a snapshot from its data directory, with dt snapshot save";
  return new CliError({ code: "DT_CLI_USAGE", message }, { cause: error });
}
