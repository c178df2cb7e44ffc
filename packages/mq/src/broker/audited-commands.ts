// The queue's commands that the audit trail records. A record names queues, groups and schedules, and never a message or a job's id.
import { CONFIG_GROUP_ID, type OpenNode } from "@dt/cluster";
import { isRecord } from "@dt/codec/internal";
import type { CommandTable } from "@dt/rpc";
import { MqCommand } from "../command/numbers.ts";
import { decodeOffset } from "../command/offset.ts";
import { readQueueRequest } from "../command/queue.ts";
import { readJobRequest, readLetters } from "../command/work.ts";
import type { LocalTopics } from "./local-topics.ts";

const OFFSET_BYTES = 8;
/** Far above a valid request, so that no large body is parsed. */
const MAX_JSON_BYTES = 2 << 20;

/** Equal on all partitions of a topic except for a trim, so that a node records an action on a queue once. */
export function auditPartition(
  { audited }: OpenNode,
  table: CommandTable,
  topics: LocalTopics,
): void {
  const add = (
    command: number,
    describe: (
      body: Buffer,
      groupId: number,
    ) => readonly ["trim" | "queue" | "delete-jobs", string] | null,
  ): void =>
    audited.add(table, command, ({ groupId }, body) => {
      const found = describe(body, groupId);
      return found === null
        ? null
        : { action: found[0], target: topics.nameOf(groupId), detail: found[1] };
    });
  add(MqCommand.trim, (body, groupId) => {
    const partition = topics.find(topics.nameOf(groupId))?.groupIds.indexOf(groupId);
    return body.length === OFFSET_BYTES
      ? ["trim", `partition ${partition} before offset ${decodeOffset(body, 0, body.length)}`]
      : null;
  });
  add(MqCommand.deleteQueue, (body) => ["delete-jobs", `deleted the queue ${body.toString()}`]);
  add(MqCommand.cancelJob, (body) => [
    "delete-jobs",
    `canceled a job of ${readJobRequest(body, 0, body.length)?.queue}`,
  ]);
  add(MqCommand.removeLetters, (body) => {
    const offsets = readLetters(body, 0, body.length) ?? [];
    const which = offsets.length === 1 ? `the dead job at offset ${offsets[0]}` : "dead jobs";
    return offsets.length === 0 ? null : ["delete-jobs", `removed ${which}`];
  });
  for (const command of [MqCommand.changeJobs, MqCommand.manageQueue]) {
    add(command, (body) => {
      const request = readQueueRequest(command, body);
      if (request?.op === "configure") {
        const { partition: _, partitions: __, ...settings } = request.settings;
        const isRead = Object.keys(settings).length === 0;
        return isRead ? null : ["queue", `${request.queue} ${JSON.stringify(settings)}`];
      }
      if (request?.op === "cancel" || request?.op === "cancelAhead") {
        return [
          "delete-jobs",
          `${request.op === "cancel" ? "aborted" : "canceled"} a job of ${request.queue}`,
        ];
      }
      if (request?.op === "drain") {
        return ["delete-jobs", `drained the ${request.states.join(", ")} jobs of ${request.queue}`];
      }
      return request?.op === "remove"
        ? ["delete-jobs", `removed the job at offset ${request.offset} of ${request.queue}`]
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
    const action = text("action");
    return action === "list"
      ? null
      : { action: "schedule", target: text("topic"), detail: `${action} ${text("name")}` };
  });
}

/** Returns a function that reads a text field of a JSON body. */
function textsOf(body: Buffer): (name: string) => string {
  let fields: unknown = null;
  try {
    fields = JSON.parse(body.length > MAX_JSON_BYTES ? "" : body.toString());
  } catch {
    // The handler rejects the request, so it gets no record.
  }
  return (name) => (isRecord(fields) && typeof fields[name] === "string" ? fields[name] : "");
}
