import { isPromise } from "@dt/codec/internal";
import { RaftError, type SessionKey, type StateMachine } from "@dt/raft";
import type { SimRandom } from "@dt/raft/testing";
import type { SimulatedCluster } from "@dt/raft/testing/internal";
import { ServiceError } from "@dt/rpc";
import { ReadMode } from "../definition/description.ts";
import { encodeValue } from "../definition/values.ts";
import { checker, INPUT, UNSUPPORTED } from "../errors.ts";
import type { Call } from "../shard/shard-context.ts";
import { WRITE } from "../shard/shard.ts";
import type { Process, SimulatedReplicas } from "./simulated-replicas.ts";

/** A method's name, its input, and optionally the caller. */
export type NextCall = (random: SimRandom) => readonly [string, unknown, string?];

/** What the clients of a simulation share. */
export interface ClientParts {
  readonly cluster: SimulatedCluster<StateMachine>;
  readonly replicas: SimulatedReplicas;
  readonly write: NextCall;
  readonly read: NextCall | undefined;
  readonly history: {
    /** The writes that got a result. */
    answered: number;
    /** The writes that a version without the method rejected. An earlier attempt may have been applied. */
    unknown: number;
    /** Every acknowledged write is at or before this entry. */
    index: number;
  };
}

type Running = NonNullable<Process["running"]>;
type Respond<T> = (response: T | null) => void;

/** Calls a simulated service as a real client does: one call at a time, in a session, with retries until it gets a response. */
export class SimulatedClient {
  isBusy = false;
  readonly #parts: ClientParts;
  #leaderGuess = 1;
  #sequence = 0;

  constructor(parts: ClientParts) {
    this.#parts = parts;
  }

  /** Ends after the faults have ended. */
  async run(): Promise<void> {
    const { cluster, read } = this.#parts;
    const { random } = cluster;
    const session = await this.#retry<SessionKey>(false, ({ group }, respond) =>
      group.openSession(1n, { succeed: respond, fail: () => respond(null) }),
    );
    while (!cluster.isCalm()) {
      this.isBusy = true;
      await (read !== undefined && random.chance(0.3) ? this.#read(read) : this.#write(session));
      this.isBusy = false;
      await cluster.sleep(random.between(0, cluster.electionMs / 5));
    }
  }

  async #write(session: SessionKey): Promise<void> {
    const { cluster, write, history } = this.#parts;
    const request = write(cluster.random);
    const sequence = ++this.#sequence;
    const hasRun = await this.#retry<boolean>(false, (running, respond, { replica }) => {
      let hasResponded = false;
      const end: Respond<boolean> = (response) => {
        hasResponded = true;
        if (response === true) {
          history.index = Math.max(history.index, replica.progress.index);
        }
        respond(response);
      };
      const handle = (): void => this.#send(running, request, WRITE, end);
      running.group.inSession(
        { ...session, sequence, answered: sequence },
        handle,
        {
          fail: () => respond(null),
        },
        () => hasResponded,
      );
    });
    history[hasRun ? "answered" : "unknown"]++;
  }

  async #read(next: NextCall): Promise<void> {
    const { cluster, replicas, history } = this.#parts;
    const request = next(cluster.random);
    const mode = cluster.random.pick([ReadMode.leader, ReadMode.replica]);
    const { index } = history;
    await this.#retry<boolean>(mode === ReadMode.replica, (running, respond, { replica }) =>
      this.#send(running, request, mode, (response) => {
        if (response === true && replica.progress.index < index) {
          replicas.fail(`${request[0]} did not see the acknowledged entry ${index}`);
        }
        respond(response);
      }),
    );
  }

  /** Responds with true if the method has run, with false if the version lacks it, and with null to retry. */
  #send(
    { shard }: Running,
    [name, input, caller = "anonymous:"]: ReturnType<NextCall>,
    mode: number,
    respond: Respond<boolean>,
  ): void {
    const fail = (error: unknown): void => {
      if (error instanceof RaftError) {
        respond(null);
      } else if (error instanceof ServiceError && error.code !== INPUT) {
        respond(error.code !== UNSUPPORTED);
      } else {
        this.#parts.replicas.error ??= error as Error;
        respond(false);
      }
    };
    const call: Call = { caller, isOver: false, succeed: () => respond(true), fail };
    try {
      const route = shard.routes.get(name);
      if (route === undefined) {
        respond(false);
        return;
      }
      const body = Buffer.from(encodeValue(input, "the input", INPUT));
      const isAsync = isPromise(route.method.schema["~standard"].validate(input));
      checker.reject(isAsync ? [`write: the schema of ${name} is asynchronous`] : []);
      shard.handle(route, mode, body, 0, body.length, call)?.catch(fail);
    } catch (error) {
      fail(error);
    }
  }

  /** An attempt that is slow to respond overlaps with the next one. */
  async #retry<T>(
    isForAnyMember: boolean,
    attempt: (running: Running, respond: Respond<T>, process: Process) => void,
  ): Promise<T> {
    const { cluster, replicas } = this.#parts;
    const { random, electionMs, nodeIds } = cluster;
    for (;;) {
      const nodeId = isForAnyMember ? random.pick(nodeIds) : this.#leaderGuess;
      const { promise, resolve } = Promise.withResolvers<T | null>();
      cluster.run(nodeId, (machine) => {
        const process = replicas.of(machine);
        if (process.running !== null) {
          attempt(process.running, resolve, process);
        }
      });
      const patienceMs = random.chance(0.1) && !cluster.isCalm() ? electionMs / 50 : electionMs;
      const response = await Promise.race([promise, cluster.sleep(patienceMs).then(() => null)]);
      if (response !== null) {
        return response;
      }
      this.#leaderGuess = random.chance(0.3) ? this.#leaderGuess : random.pick(nodeIds);
      await cluster.sleep(random.between(0, electionMs / 50));
    }
  }
}
