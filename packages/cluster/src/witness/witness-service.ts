import { dirname } from "node:path/posix";
import { messageOf } from "@dt/codec/internal";
import type { KvResult, KvStateMachine } from "@dt/kv";
import type { RaftGroup, WitnessKey } from "@dt/raft";
import { addService, ServiceError, type CommandTable } from "@dt/rpc";
import { valuesIn } from "@dt/kv/internal";
import { WITNESS_COMMANDS } from "../commands.ts";
import { swapLocally } from "../config-group/swap-locally.ts";
import { whenReadable } from "../config-group/when-readable.ts";
import {
  WitnessesDefinition,
  type WitnessResponses,
  type WitnessOutcome,
  type WitnessQuestions,
} from "../gen/witness.ts";
import {
  decodeRecord,
  encodeRecord,
  isNew,
  NO_RECORD,
  toRecord,
  toWord,
  witnessKey,
} from "../metadata/witness-entry.ts";

type ConfigGroup = Pick<RaftGroup<KvResult>, "read" | "propose">;

const NOTHING = { isSwapped: false, version: 0, record: undefined, failure: "" } as const;

/**
 * Adds the command that reads and swaps witness records on the leader of the config group. The
 * swaps of one request are proposed together, so that many groups share one write.
 */
export function addWitnessService(
  table: CommandTable,
  group: ConfigGroup,
  stateMachine: KvStateMachine,
): void {
  const stateOf = (witnessId: WitnessKey): WitnessOutcome => {
    const key = witnessKey(witnessId);
    const found = [...valuesIn(stateMachine.directory, dirname(key))].find(
      (value) => value.key === key,
    );
    const value = found?.copyValue() ?? NO_RECORD;
    return found === undefined || value.length === 0
      ? NOTHING
      : { ...NOTHING, version: found.modRevision, record: toWord(decodeRecord(value)) };
  };
  const ask = async ({ questions }: WitnessQuestions): Promise<WitnessResponses> => {
    await whenReadable(group);
    const outcomes = questions.map(async ({ swap, ...witnessId }): Promise<WitnessOutcome> => {
      try {
        if (swap === undefined) {
          return stateOf(witnessId);
        }
        const isSwapped = await exchange(group, witnessKey(witnessId), swap.version, swap.record);
        return { ...stateOf(witnessId), isSwapped };
      } catch (error) {
        if (error instanceof ServiceError) {
          // The cluster does not support witness records yet, so the whole request fails.
          throw error;
        }
        const failure = messageOf(error);
        return { ...NOTHING, failure };
      }
    });
    return { outcomes: await Promise.all(outcomes) };
  };
  addService(table, WitnessesDefinition, { ask }, { commands: WITNESS_COMMANDS });
}

/** Resolves with whether the record replaced the one with this version. */
async function exchange(
  group: ConfigGroup,
  key: string,
  version: number,
  word: Parameters<typeof toRecord>[0] | undefined,
): Promise<boolean> {
  const record = word === undefined ? null : toRecord(word);
  if (record === null || (version === 0 && !isNew(record))) {
    throw new Error("a new witness record must not contain a vote");
  }
  return swapLocally(group, key, version, encodeRecord(record));
}
