import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "@dt/test-kit";
import { Bystander } from "./bystander.ts";
import { everyByteAndLength, randomMutation, type Frames, type Mutation } from "./mutation.ts";
import { Replay, runAll, expectedReplies } from "./replay.ts";
import { SeededRandom } from "./seeded-random.ts";
import type { Scenario } from "./scenario.ts";

export interface ServerFuzzOptions {
  readonly scenario: Scenario;
  readonly seed: number;
  readonly frames: Frames;
  /** The number of random mutations, in addition to the exhaustive byte and length mutations. */
  readonly randomMutations: number;
  readonly concurrency: number;
  readonly onProgress?: (count: number) => void;
}

export interface ServerFuzzResult {
  readonly mutations: number;
  readonly malformedFrames: number;
  readonly handshakesFailed: number;
  readonly bystanderCalls: number;
}

/**
 * Replays mutations of a conversation against a live server while a bystander makes calls. Throws
 * at the first wrong response, or if the server has leaked anything at the end.
 */
export async function fuzzServer(options: ServerFuzzOptions): Promise<ServerFuzzResult> {
  const { scenario, seed, frames, concurrency } = options;
  const directory = mkdtempSync(join(tmpdir(), "dt-fuzz-"));
  const server = scenario.createServer();
  try {
    // Use a Unix socket, because 100,000 connections would exhaust the TCP ports.
    const address = await server.listen({ path: join(directory, "s") });
    const random = new SeededRandom(seed);
    const replies = scenario.hasFixedResponses ? await expectedReplies(address, frames) : [];
    const replay = new Replay(address, replies, random);
    const bystander = new Bystander(scenario.createClient(address));
    await bystander.start();
    let count = 0;
    const mutations = await runAll(mutationsOf(options, random), concurrency, async (mutation) => {
      await replay.run(mutation);
      options.onProgress?.(++count);
    });
    const bystanderCalls = await bystander.stop();
    await until("the end of all connections", () => server.connections.size === 0);
    const { malformedFrames, handshakesFailed, connectionsOpened, connectionsClosed } =
      server.counters;
    if (connectionsOpened !== connectionsClosed) {
      throw new Error(`${connectionsOpened} connections opened, ${connectionsClosed} closed`);
    }
    return { mutations, malformedFrames, handshakesFailed, bystanderCalls };
  } finally {
    await server.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

function* mutationsOf(options: ServerFuzzOptions, random: SeededRandom): Generator<Mutation> {
  yield* everyByteAndLength(options.frames, random);
  for (let left = options.randomMutations; left > 0; left--) {
    yield randomMutation(options.frames, random);
  }
}
