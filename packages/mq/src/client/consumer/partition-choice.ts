import { is } from "@dt/codec/internal";
import type { SeekTarget } from "../../command/find.ts";
import { isSeekTarget, resolveOptions } from "../check-options.ts";
import { checker } from "../../errors.ts";
import { ReceivedMessage } from "./received-message.ts";

/** Selects the partitions that a call applies to. Default: all partitions of the consumer. */
export interface PartitionChoice {
  readonly topic?: string;
  readonly partition?: number;
}

/** With `offset`, because a received message or an element of `positions()` is a valid choice. */
const ALL: Readonly<Record<"topic" | "partition" | "offset", unknown>> = {
  topic: undefined,
  partition: undefined,
  offset: undefined,
};
const RULES = { topic: is.string, partition: is.integer(0) };

export function isChosen(
  part: { readonly topic: string; readonly partition: number },
  { topic, partition }: PartitionChoice,
): boolean {
  return (
    (topic === undefined || part.topic === topic) &&
    (partition === undefined || part.partition === partition)
  );
}

/** Returns the partitions that an application's choice selects. */
export function choose<P extends Required<PartitionChoice>>(
  parts: Iterable<P>,
  choice: PartitionChoice,
): P[] {
  checkChoice(choice);
  return [...parts].filter((part) => isChosen(part, choice));
}

/** Throws DT_MQ_OPTIONS: a misspelt choice would select every partition. */
function checkChoice(choice: PartitionChoice): void {
  if (!(choice instanceof ReceivedMessage)) {
    resolveOptions(choice, ALL, RULES);
  }
}

/** Throws DT_MQ_OPTIONS. The target may be a message or a position if its partition matches `choice`. */
export function checkSeek(
  to: SeekTarget | { readonly offset: number },
  choice: PartitionChoice,
): void {
  checkChoice(choice);
  if (to instanceof ReceivedMessage || isSeekTarget(to)) {
    return;
  }
  const { topic, partition, ...target } = Object(to) as PartitionChoice;
  if (!isSeekTarget(target)) {
    checker.reject(["to: must be earliest, latest, { offset } or { timestampMs }"]);
  }
  const isOtherTopic = topic !== undefined && topic !== (choice.topic ?? topic);
  if (
    partition === undefined
      ? topic !== choice.topic
      : partition !== choice.partition || isOtherTopic
  ) {
    checker.reject(["to: topic and partition belong in the next argument"]);
  }
}
