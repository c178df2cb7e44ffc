import { decodeMessage, encodeMessage, type ByteWriter } from "@dt/codec";
import {
  type RaftClient,
  type WitnessRecord,
  type WitnessState,
  type WitnessStore,
  type WitnessSwap,
  type WitnessKey,
  NEW_WITNESS,
} from "@dt/raft";
import { RpcError, Status } from "@dt/rpc";
import { WITNESS_COMMANDS } from "../commands.ts";
import {
  WitnessResponses,
  WitnessQuestions,
  type WitnessOutcome,
  type WitnessQuestion,
} from "../gen/witness.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { toRecord, toWord } from "../metadata/witness-entry.ts";

/** The most requests in one call. It limits how long groups that lose the same host delay each other. */
const MAX_QUESTIONS = 500;

interface Waiting {
  readonly question: WitnessQuestion;
  readonly resolve: (outcome: WitnessOutcome) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Accesses the witness records in the cluster metadata for all groups of a node. Requests of one
 * event loop turn are batched.
 */
export class ClusterWitnessStore implements WitnessStore {
  readonly #client: () => RaftClient;
  #waiting: Waiting[] = [];

  /** `client` is called on demand. */
  constructor(client: () => RaftClient) {
    this.#client = client;
  }

  async read(witnessId: WitnessKey): Promise<WitnessState | null> {
    return stateOf(await this.#ask({ ...witnessId, swap: undefined }));
  }

  async swap(witnessId: WitnessKey, version: number, record: WitnessRecord): Promise<WitnessSwap> {
    const outcome = await this.#ask({ ...witnessId, swap: { version, record: toWord(record) } });
    return { isSwapped: outcome.isSwapped, state: stateOf(outcome) };
  }

  async create(witnessId: WitnessKey): Promise<void> {
    await this.swap(witnessId, 0, NEW_WITNESS);
  }

  #ask(question: WitnessQuestion): Promise<WitnessOutcome> {
    return new Promise((resolve, reject) => {
      if (this.#waiting.length === 0) {
        setImmediate(() => this.#send());
      }
      this.#waiting.push({ question, resolve, reject });
    });
  }

  #send(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (let at = 0; at < waiting.length; at += MAX_QUESTIONS) {
      const some = waiting.slice(at, at + MAX_QUESTIONS);
      this.#call(some.map(({ question }) => question)).then(
        (outcomes) => some.forEach((each, i) => settle(each, outcomes[i])),
        (error: unknown) => some.forEach(({ reject }) => reject(error)),
      );
    }
  }

  async #call(questions: WitnessQuestion[]): Promise<readonly WitnessOutcome[]> {
    const { outcomes } = await this.#client().call(
      WITNESS_COMMANDS.ask,
      CONFIG_GROUP_ID,
      (writer: ByteWriter, message: WitnessQuestions) =>
        encodeMessage(writer, WitnessQuestions, message),
      { questions },
      (body, start, end) => decodeMessage(WitnessResponses, body, start, end),
      // A repeated swap finds another version. The call must not wait for a leader that has frozen with the other replica.
      { idempotent: true },
    );
    return outcomes;
  }
}

function settle({ resolve, reject }: Waiting, outcome: WitnessOutcome | undefined): void {
  if (outcome === undefined || outcome.failure !== "") {
    reject(toError(outcome?.failure ?? "the config group returned no result"));
  } else {
    resolve(outcome);
  }
}

/** An outcome has only the message of the leader's error, which starts with its code. */
function toError(remoteMessage: string): RpcError {
  const remoteCode = /^DT_\w+(?=: )/u.exec(remoteMessage)?.[0] ?? "DT_RPC_HANDLER_FAILED";
  return new RpcError({
    code: "DT_RPC_REMOTE",
    status: Status.internal,
    remoteCode,
    remoteMessage,
    detail: null,
  });
}

/** Whether the config group failed to commit a record, for example because its leader changed. */
export function isFailedProposal(error: unknown): boolean {
  return (
    error instanceof RpcError &&
    error.status === Status.internal &&
    error.remoteCode?.startsWith("DT_RAFT_") === true
  );
}

function stateOf({ version, record }: WitnessOutcome): WitnessState | null {
  return version === 0 || record === undefined ? null : { version, record: toRecord(record) };
}
