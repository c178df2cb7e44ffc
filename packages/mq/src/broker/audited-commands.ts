// The queue's commands that the audit trail records. A record names queues, jobs, groups and schedules, and never a message's value.
// A request that has changed no job or schedule gets none.
import { CONFIG_GROUP_ID, type OpenNode } from "@dt/cluster";
import type { AuditEvent } from "@dt/cluster/internal";
import { isRecord, tryParseJson } from "@dt/codec/internal";
import type { CommandTable } from "@dt/rpc";
import { MqCommand } from "../command/numbers.ts";
import { decodeOffset } from "../command/offset.ts";
import { readQueueRequest, type JobName, type QueueRequest } from "../command/queue.ts";
import { readJobRequest, readLetters } from "../command/work.ts";
import { effectOf, type RequestEffect } from "../server/request-effect.ts";
import type { LocalTopics } from "./local-topics.ts";

const OFFSET_BYTES = 8;
/** Far above a valid request, so that no large body is parsed. */
const MAX_JSON_BYTES = 2 << 20;

type Change = Omit<AuditEvent, "target">;

function deletion(detail: string): Change {
  return { action: "delete-jobs", detail, fields: { operation: detail } };
}

function retry(detail: string): Change {
  return { ...deletion(detail), action: "retry-jobs" };
}

/** Names a job by its id, and by its position as `dt mq job --at` takes it, as far as they are known. */
function jobText(job: JobName, partition: number, effect: RequestEffect): string {
  const id = "id" in job ? Buffer.from(job.id, "base64") : effect.id;
  const name = id ? ` ${JSON.stringify(id.toString())}` : "";
  return "id" in job ? `the job${name}` : `the job${name} at ${partition}/${job.offset}`;
}

/** Returns null for an empty request, which only checks the permission. */
function lettersText(body: Buffer, partition: number, { letters }: RequestEffect): string | null {
  const offsets = letters ?? readLetters(body, 0, body.length) ?? [];
  const [first, last] = [offsets[0], offsets.at(-1)].map((offset) => `${partition}/${offset}`);
  if (offsets.length <= 1) {
    return offsets.length === 0 ? null : `the dead job at ${first}`;
  }
  return `${offsets.length} dead jobs from ${first} to ${last}`;
}

function queueChange(
  request: QueueRequest | null,
  partition: number,
  effect: RequestEffect,
): Change | null {
  switch (request?.op) {
    case "configure": {
      const { partition: _, partitions: __, ...settings } = request.settings;
      // The first partition takes the change, and the others get a copy of its settings.
      const isChange = partition <= 0 && Object.keys(settings).length > 0;
      const [name, json] = [request.queue, JSON.stringify(settings)];
      const fields = { name, notes: [json] };
      return isChange ? { action: "queue", detail: `${name} ${json}`, fields } : null;
    }
    case "cancel":
    case "cancelAhead":
      return deletion(`canceled ${jobText(request, partition, effect)} of ${request.queue}`);
    case "remove":
      return deletion(`removed ${jobText(request, partition, effect)} of ${request.queue}`);
    case "runNow": {
      const verb = request.isRetry === true ? "retried" : "promoted";
      return retry(`${verb} ${jobText(request, partition, effect)} of ${request.queue}`);
    }
    case "drain":
      // Only the first page has no end.
      return request.endOffset === null
        ? deletion(`drained the ${request.states.join(", ")} jobs of ${request.queue}`)
        : null;
    default:
      return null;
  }
}

/** An action on a whole queue has the same text on all partitions, so that it gets one record. */
export function auditPartition(
  { audited }: OpenNode,
  table: CommandTable,
  topics: LocalTopics,
): void {
  const add = (
    command: number,
    describe: (body: Buffer, partition: number, effect: RequestEffect) => Change | null,
  ): void =>
    audited.add(table, command, (request, body) => {
      const target = topics.nameOf(request.groupId);
      const partition = topics.find(target)?.groupIds.indexOf(request.groupId) ?? -1;
      if (describe(body, partition, {}) === null) {
        return null;
      }
      // The body is a view of the receive buffer.
      const copy = Buffer.from(body);
      return () => {
        const effect = effectOf(request);
        const found = effect.count === 0 ? null : describe(copy, partition, effect);
        return found && { ...found, target };
      };
    });
  add(MqCommand.trim, (body, partition) =>
    body.length === OFFSET_BYTES
      ? {
          action: "trim",
          detail: `partition ${partition} before offset ${decodeOffset(body, 0, body.length)}`,
        }
      : null,
  );
  add(MqCommand.deleteQueue, (body) => deletion(`deleted the queue ${body.toString()}`));
  add(MqCommand.cancelJob, (body, partition) => {
    const job = readJobRequest(body, 0, body.length);
    return (
      job &&
      deletion(
        `removed ${jobText({ id: Buffer.from(job.id).toString("base64") }, partition, {})} of ${job.queue}`,
      )
    );
  });
  add(MqCommand.removeLetters, (body, partition, effect) => {
    const letters = lettersText(body, partition, effect);
    return letters === null ? null : deletion(`removed ${letters}`);
  });
  add(MqCommand.markRetried, (body, partition, effect) => {
    const letters = lettersText(body, partition, effect);
    return letters === null ? null : retry(`retried ${letters}`);
  });
  for (const command of [MqCommand.changeJobs, MqCommand.manageQueue]) {
    add(command, (body, partition, effect) =>
      queueChange(readQueueRequest(command, body), partition, effect),
    );
  }
}

export function auditCoordinator({ audited }: OpenNode, table: CommandTable): void {
  for (const [command, detail] of [
    [MqCommand.deleteGroup, "deleted the consumer group"],
    [MqCommand.deleteOffsets, "deleted some offsets of the consumer group"],
  ] as const) {
    audited.add(table, command, (_, body) => ({
      action: "delete-offsets",
      target: textsOf(body)("group"),
      detail,
    }));
  }
}

export function auditSchedules({ audited, raft }: OpenNode): void {
  audited.add(raft.commands(CONFIG_GROUP_ID), MqCommand.schedules, (request, body) => {
    const text = textsOf(body);
    const fields = { operation: text("action"), name: text("name") };
    const detail = `${fields.operation} ${fields.name}`;
    return fields.operation === "list"
      ? null
      : () =>
          effectOf(request).count === 0
            ? null
            : { action: "schedule", target: text("topic"), detail, fields };
  });
}

/** Returns a function that reads a text field of a JSON body. */
function textsOf(body: Buffer): (name: string) => string {
  // The handler rejects an invalid request, so it gets no record.
  const fields = body.length > MAX_JSON_BYTES ? null : tryParseJson(body);
  return (name) => (isRecord(fields) && typeof fields[name] === "string" ? fields[name] : "");
}
