// The queue's commands that the audit trail records. A record names queues, groups and schedules, and never a message or a job's id.
import { CONFIG_GROUP_ID, type OpenNode } from "@dt/cluster";
import type { AuditEvent } from "@dt/cluster/internal";
import { isRecord, tryParseJson } from "@dt/codec/internal";
import type { CommandTable } from "@dt/rpc";
import { MqCommand } from "../command/numbers.ts";
import { decodeOffset } from "../command/offset.ts";
import { readQueueRequest } from "../command/queue.ts";
import { readJobRequest, readLetters } from "../command/work.ts";
import type { LocalTopics } from "./local-topics.ts";

const OFFSET_BYTES = 8;
/** Far above a valid request, so that no large body is parsed. */
const MAX_JSON_BYTES = 2 << 20;

type Change = Omit<AuditEvent, "target">;

function deletion(detail: string, operation: string = detail): Change {
  return { action: "delete-jobs", detail, fields: { operation } };
}

/** Equal on all partitions of a topic except for a trim, so that a node records an action on a queue once. */
export function auditPartition(
  { audited }: OpenNode,
  table: CommandTable,
  topics: LocalTopics,
): void {
  const add = (command: number, describe: (body: Buffer, groupId: number) => Change | null): void =>
    audited.add(table, command, ({ groupId }, body) => {
      const found = describe(body, groupId);
      return found === null ? null : { ...found, target: topics.nameOf(groupId) };
    });
  add(MqCommand.trim, (body, groupId) => {
    const partition = topics.find(topics.nameOf(groupId))?.groupIds.indexOf(groupId);
    return body.length === OFFSET_BYTES
      ? {
          action: "trim",
          detail: `partition ${partition} before offset ${decodeOffset(body, 0, body.length)}`,
        }
      : null;
  });
  add(MqCommand.deleteQueue, (body) => deletion(`deleted the queue ${body.toString()}`));
  add(MqCommand.cancelJob, (body) =>
    deletion(`canceled a job of ${readJobRequest(body, 0, body.length)?.queue}`),
  );
  add(MqCommand.removeLetters, (body) => {
    const offsets = readLetters(body, 0, body.length) ?? [];
    const which = offsets.length === 1 ? `the dead job at offset ${offsets[0]}` : "dead jobs";
    return offsets.length === 0 ? null : deletion(`removed ${which}`);
  });
  for (const command of [MqCommand.changeJobs, MqCommand.manageQueue]) {
    add(command, (body) => {
      const request = readQueueRequest(command, body);
      if (request?.op === "configure") {
        const { partition: _, partitions: __, ...settings } = request.settings;
        const isRead = Object.keys(settings).length === 0;
        const [name, json] = [request.queue, JSON.stringify(settings)];
        const fields = { name, notes: [json] };
        return isRead ? null : { action: "queue", detail: `${name} ${json}`, fields };
      }
      if (request?.op === "cancel") {
        const job = `job of ${request.queue}`;
        return deletion(`aborted a ${job}`, `canceled a running ${job}`);
      }
      if (request?.op === "cancelAhead") {
        return deletion(`canceled a job of ${request.queue}`);
      }
      if (request?.op === "drain") {
        return deletion(`drained the ${request.states.join(", ")} jobs of ${request.queue}`);
      }
      return request?.op === "remove"
        ? deletion(`removed the job at offset ${request.offset} of ${request.queue}`)
        : null;
    });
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
  audited.add(raft.commands(CONFIG_GROUP_ID), MqCommand.schedules, (_, body) => {
    const text = textsOf(body);
    const fields = { operation: text("action"), name: text("name") };
    const detail = `${fields.operation} ${fields.name}`;
    return fields.operation === "list"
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
