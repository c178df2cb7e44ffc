import { until } from "@dt/test-kit";
import { describe, expect, onTestFinished, test } from "vitest";
import {
  RpcClient,
  RpcServer,
  type Address,
  type ClientDeps,
  type ClientOptions,
  type Counters,
  type Logger,
  type RpcError,
  type ServerDeps,
  type ServerOptions,
} from "../../src/index.ts";
import { ECHO, readText, writeText } from "./bodies.ts";
import { keepLines, type LogLine } from "./log-lines.ts";
import { LOOPBACK, echo } from "./pair.ts";

/** The message that application callbacks throw. It must never reach the peer. */
const SECRET = "the password of the database";

// The tests deliberately violate the callbacks' types.
// oxlint-disable-next-line typescript/no-explicit-any
export type Fn = (...input: any[]) => any;

/** The log lines and counters that application callbacks have caused. */
interface Trace {
  readonly lines: LogLine[];
  readonly logger: Logger;
  /** The counters of all servers and clients. */
  readonly counters: Counters[];
}

export interface World extends Trace {
  readonly address: Address;
  readonly server: RpcServer;
  readonly client: RpcClient;
  /** Calls ECHO and returns the outcome. */
  readonly call: () => Promise<string>;
}

export interface Start {
  readonly serverOptions?: ServerOptions;
  readonly serverDeps?: ServerDeps;
  readonly clientOptions?: Partial<ClientOptions>;
  readonly clientDeps?: ClientDeps;
  /** If false, the client is not connected. */
  readonly connects?: boolean;
}

/** The outcome for the caller that depends on the callback: "ok", or the codes of its error. */
export interface Outcomes {
  /** The outcome for a correct async callback. */
  readonly async: string;
  readonly thrown: string;
  /** The outcome for an invalid return value. */
  readonly nonsense: string;
}

export interface Row extends Outcomes {
  readonly name: string;
  /** A correct implementation of the callback. */
  readonly right: Fn;
  /** Triggers the callback and returns the outcome. */
  readonly run: (fn: Fn, start: (how: Start) => Promise<World>) => Promise<string>;
  /** The counter of its failures. Null if the caller receives the thrown error. */
  readonly counter: keyof Counters | null;
  /** Whether an invalid return value also counts as a failure. */
  readonly countsNonsense?: boolean;
  /** The number of failed invocations, if there are several. */
  readonly failures?: number;
}

export function outcomeOf(error: unknown): string {
  const { code, remoteCode } = error as RpcError;
  return remoteCode === null || remoteCode === undefined ? code : `${code} ${remoteCode}`;
}

export async function outcome(promise: Promise<unknown>): Promise<string> {
  try {
    await promise;
    return "ok";
  } catch (error) {
    if ((error as RpcError).remoteCode !== null) {
      expect(String(error)).not.toContain(SECRET);
    }
    return outcomeOf(error);
  }
}

export const OK = { async: "ok", thrown: "ok", nonsense: "ok" } as const;
export const HANDLER_FAILED = "DT_RPC_REMOTE DT_RPC_HANDLER_FAILED";

/** Starts servers and clients that are closed when the test ends. */
function starter(trace: Trace): (how: Start) => Promise<World> {
  const { logger, counters } = trace;
  return async (how) => {
    const server = new RpcServer(how.serverOptions, { logger, ...how.serverDeps });
    onTestFinished(() => server.close());
    server.commands.on(ECHO, echo);
    const address = await server.listen(LOOPBACK);
    const options = { reconnectMinMs: 1, reconnectMaxMs: 1000, ...how.clientOptions, address };
    const client = new RpcClient(options, { logger, ...how.clientDeps });
    onTestFinished(() => client.close());
    counters.push(server.counters, client.counters);
    if (how.connects !== false) {
      await client.connect();
    }
    const call = (): Promise<string> =>
      outcome(client.call(ECHO, 0, 5000, writeText, "x", readText));
    return { ...trace, address, server, client, call };
  };
}

/** The log lines that contain a thrown error with its stack. */
function failuresIn({ lines }: Trace): LogLine[] {
  return lines.filter(
    ({ level, facts }) =>
      level === "error" && facts["err"] instanceof Error && "stack" in facts["err"],
  );
}

function countOf(trace: Trace, counter: keyof Counters): number {
  return trace.counters.reduce((sum, counters) => sum + counters[counter], 0);
}

/** Tests each callback when it is async, throws, rejects or returns an invalid value. */
export function testFunctions(rows: readonly Row[]): void {
  describe("an application callback", () => {
    describe.each(rows)("$name", (row) => {
      const variants: [string, keyof Outcomes, Fn][] = [
        [
          "that is async is awaited or rejected",
          "async",
          async (...input) => {
            await Promise.resolve();
            return row.right(...input);
          },
        ],
        [
          "that throws",
          "thrown",
          () => {
            throw new Error(SECRET);
          },
        ],
        ["that rejects", "thrown", () => Promise.reject(new Error(SECRET))],
        ["that returns an invalid value", "nonsense", () => 42],
      ];
      test.each(variants)("%s", async (_name, kind, fn) => {
        const trace: Trace = { ...keepLines(), counters: [] };
        expect(await row.run(fn, starter(trace))).toBe(row[kind]);
        const fails = kind === "thrown" || (kind === "nonsense" && row.countsNonsense === true);
        if (row.counter === null || !fails) {
          return;
        }
        const { counter } = row;
        await until("the failure is counted", () => countOf(trace, counter) > 0);
        const failures = failuresIn(trace);
        expect(new Set(failures.map(({ message }) => message)).size).toBe(1);
        expect(failures[0]?.facts["err"]).toBeInstanceOf(Error);
      });
    });
  });
}
