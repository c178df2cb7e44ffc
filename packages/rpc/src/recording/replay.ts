import { hash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { encodeBytes, is, isError } from "@dt/codec/internal";
import { Kind } from "../wire/frame.ts";
import { CALLBACK, checkOptions } from "../util/option-check.ts";
import { Status, statusFromWire, statusName } from "../wire/status.ts";
import { RecordingReader } from "./recording-reader.ts";
import type { Callback } from "../util/callback.ts";
import type { CallCompletion } from "../outgoing/call-completion.ts";
import type { RpcClient } from "../client.ts";
import type { RpcError } from "../errors.ts";
import type { RecordedFrame } from "./recorded-frame.ts";
import { sending } from "../outgoing/call-parent.ts";

/** Options of `replayRecording`. */
export interface ReplayOptions {
  /** The path of the recording. */
  readonly file: string;
  /** A client that is connected to the target server. */
  readonly client: RpcClient;
  /** 1 replays at the recorded pace, 2 at twice that pace, and 0 as fast as possible. Default: 0. */
  readonly speed?: number;
  /** The most calls in flight. At least 1. Default: 1000. */
  readonly maxInFlight?: number;
  /** The timeout of each call in milliseconds. Default: 10,000. */
  readonly timeoutMs?: number;
  /** Called with the number of requests and one-way messages sent so far, and their total. */
  readonly onProgress?: Callback<[sent: number, total: number]>;
}

/** A summary of a response, for comparison. */
export interface ReplayedResponse {
  readonly status: string;
  readonly code: string;
  readonly bodyBytes: number;
}

/** A request whose replayed response differs from the recorded one. */
export interface ReplayDifference {
  readonly command: number;
  readonly groupId: number;
  readonly atMicros: number;
  readonly recorded: ReplayedResponse;
  readonly replayed: ReplayedResponse;
}

/** The counts and the first differences of a replay. */
export interface ReplayResult {
  readonly requests: number;
  readonly oneWays: number;
  /** Responses with the same status, error code and body as recorded. */
  readonly equal: number;
  readonly different: number;
  /** Calls that have a recorded response, but failed locally in the replay. */
  readonly missing: number;
  /** Requests that have no recorded response to compare with. */
  readonly unrecorded: number;
  /** One-way messages that the connection did not accept within `timeoutMs`. */
  readonly unsent: number;
  /** The first 20 different or missing responses. */
  readonly differences: readonly ReplayDifference[];
  /** The trailing bytes of the file that are not a valid record. */
  readonly unreadBytes: number;
}

interface ResponseDigest {
  readonly status: Status;
  readonly code: string;
  readonly bodyBytes: number;
  readonly digest: string;
}

interface Script {
  readonly responses: Map<number, ResponseDigest[]>;
  readonly total: number;
  readonly unreadBytes: number;
}

const MAX_DIFFERENCES = 20;
const MAX_IN_FLIGHT = 1000;
const TIMEOUT_MS = 10_000;
const PROGRESS_EVERY = 100;

/**
 * Sends the requests of a recording in order over one connection, and compares the responses with the
 * recorded ones. The file is read twice; the first pass keeps a digest of each response. Rejects with
 * DT_RPC_RECORDING if the file is not a recording, and with DT_RPC_OPTIONS before anything is sent.
 */
export async function replayRecording(options: ReplayOptions): Promise<ReplayResult> {
  checkOptions(options, OPTIONS);
  const script = await readScript(options.file);
  const replay = new Replay(options, script);
  const reader = await RecordingReader.open(options.file);
  try {
    return await replay.run(reader);
  } finally {
    await reader.close();
  }
}

const OPTIONS = {
  file: is.string,
  client: is.object,
  speed: is.optional(is.atLeast(0)),
  maxInFlight: is.optional(is.integer(1)),
  timeoutMs: is.optional(is.atLeast(0)),
  onProgress: CALLBACK,
};

/** A reused seq gives several responses the same key. They are matched in recorded order. */
function keyOf(record: RecordedFrame): number {
  return record.connection * 2 ** 32 + record.seq;
}

async function readScript(file: string): Promise<Script> {
  const reader = await RecordingReader.open(file);
  const responses = new Map<number, ResponseDigest[]>();
  let total = 0;
  try {
    for (let record = await reader.next(); record !== null; record = await reader.next()) {
      if (record.kind !== Kind.response) {
        total++;
        continue;
      }
      const key = keyOf(record);
      const response = digestOf(statusFromWire(record.word), record.code, record.body);
      const before = responses.get(key);
      if (before === undefined) {
        responses.set(key, [response]);
      } else {
        before.push(response);
      }
    }
    return { responses, total, unreadBytes: reader.unreadBytes };
  } finally {
    await reader.close();
  }
}

function digestOf(status: Status, code: string, body: Buffer): ResponseDigest {
  return { status, code, bodyBytes: body.length, digest: hash("sha256", body) };
}

class Replay {
  readonly #options: ReplayOptions;
  readonly #script: Script;
  readonly #differences: ReplayDifference[] = [];
  #inFlight = 0;
  #wake: (() => void) | null = null;
  #requests = 0;
  #oneWays = 0;
  #equal = 0;
  #different = 0;
  #missing = 0;
  #unrecorded = 0;
  #unsent = 0;

  constructor(options: ReplayOptions, script: Script) {
    this.#options = options;
    this.#script = script;
  }

  async run(reader: RecordingReader): Promise<ReplayResult> {
    const { speed = 0, maxInFlight = MAX_IN_FLIGHT } = this.#options;
    const startMs = performance.now();
    for (let record = await reader.next(); record !== null; record = await reader.next()) {
      if (record.kind === Kind.response) {
        continue;
      }
      if (speed > 0) {
        const waitMs = record.atMicros / 1000 / speed - (performance.now() - startMs);
        await (waitMs > 1 ? sleep(waitMs) : undefined);
      }
      while (this.#inFlight >= maxInFlight) {
        await this.#oneEnded();
      }
      await this.#send(record);
      await this.#report();
    }
    while (this.#inFlight > 0) {
      await this.#oneEnded();
    }
    return {
      requests: this.#requests,
      oneWays: this.#oneWays,
      equal: this.#equal,
      different: this.#different,
      missing: this.#missing,
      unrecorded: this.#unrecorded,
      unsent: this.#unsent,
      differences: this.#differences,
      unreadBytes: this.#script.unreadBytes,
    };
  }

  async #send(record: RecordedFrame): Promise<void> {
    const { client, timeoutMs = TIMEOUT_MS } = this.#options;
    const { command, groupId, body } = record;
    if (record.kind === Kind.oneWay) {
      this.#oneWays++;
      const endMs = performance.now() + timeoutMs;
      while (!client.oneWay(command, groupId, encodeBytes, body)) {
        if (performance.now() > endMs) {
          this.#unsent++;
          break;
        }
        await sleep(1);
      }
      return;
    }
    this.#requests++;
    this.#inFlight++;
    const expected = this.#script.responses.get(keyOf(record))?.shift() ?? null;
    const completion = new ReplayedCall((response) => this.#end(record, expected, response));
    client.start(
      command,
      groupId,
      timeoutMs,
      encodeBytes,
      body,
      completion,
      sending(record.metadata),
    );
  }

  /** The outcome is an error if the call failed locally. */
  #end(
    record: RecordedFrame,
    expected: ResponseDigest | null,
    response: ResponseDigest | RpcError,
  ): void {
    this.#inFlight--;
    if (expected === null) {
      this.#unrecorded++;
    } else if (isError(response)) {
      this.#missing++;
      this.#note(record, expected, { status: "", code: response.code, bodyBytes: 0 });
    } else if (isEqual(expected, response)) {
      this.#equal++;
    } else {
      this.#different++;
      this.#note(record, expected, describe(response));
    }
    this.#wake?.();
  }

  #note(record: RecordedFrame, expected: ResponseDigest, replayed: ReplayedResponse): void {
    if (this.#differences.length < MAX_DIFFERENCES) {
      const { command, groupId, atMicros } = record;
      this.#differences.push({
        command,
        groupId,
        atMicros,
        recorded: describe(expected),
        replayed,
      });
    }
  }

  #oneEnded(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  /** An error from `onProgress` aborts the replay. */
  async #report(): Promise<void> {
    const sent = this.#requests + this.#oneWays;
    const { total } = this.#script;
    if (sent % PROGRESS_EVERY === 0 || sent === total) {
      const result: unknown = this.#options.onProgress?.(sent, total);
      await result;
    }
  }
}

class ReplayedCall implements CallCompletion {
  readonly #onEnd: (response: ResponseDigest | RpcError) => void;

  constructor(onEnd: (response: ResponseDigest | RpcError) => void) {
    this.#onEnd = onEnd;
  }

  onReply(body: Buffer, start: number, end: number): void {
    this.#onEnd(digestOf(Status.ok, "", body.subarray(start, end)));
  }

  onFail(error: RpcError): void {
    const { fault } = error;
    this.#onEnd(
      fault.code === "DT_RPC_REMOTE"
        ? digestOf(fault.status, fault.remoteCode ?? "", Buffer.alloc(0))
        : error,
    );
  }
}

function isEqual(a: ResponseDigest, b: ResponseDigest): boolean {
  return a.status === b.status && a.code === b.code && a.digest === b.digest;
}

function describe({ status, code, bodyBytes }: ResponseDigest): ReplayedResponse {
  return { status: statusName(status), code, bodyBytes };
}
