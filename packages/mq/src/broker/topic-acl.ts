// Hot path while the ACL is enabled: per request.
import type { Permission } from "@dt/cluster";
import type { AclGuard } from "@dt/cluster/internal";
import { Status, type CommandTable, type Handler, type IncomingRequest } from "@dt/rpc";
import { readFetch } from "../command/fetch.ts";
import { MqCommand } from "../command/numbers.ts";
import type { GroupGuard } from "../group/group-permissions.ts";
import type { LocalTopics } from "./local-topics.ts";

/** The permission that each command of a partition requires. */
const REQUIRED_PERMISSIONS: readonly (readonly [command: number, permission: Permission])[] = [
  [MqCommand.produce, "write"],
  [MqCommand.resumeProduce, "write"],
  [MqCommand.trim, "admin"],
  [MqCommand.compact, "admin"],
  [MqCommand.fetch, "read"],
  [MqCommand.find, "read"],
  [MqCommand.describe, "read"],
  [MqCommand.take, "read"],
  [MqCommand.settle, "read"],
  [MqCommand.awaitWork, "read"],
  [MqCommand.queues, "read"],
  [MqCommand.findJob, "read"],
  [MqCommand.cancelJob, "write"],
  [MqCommand.notRetried, "read"],
  [MqCommand.markRetried, "write"],
  [MqCommand.deleteQueue, "admin"],
];

const VERBS = { read: "read", write: "write", admin: "administrate" } as const;

/** Wraps the command handlers of a partition in permission checks for its topic. */
export function guardTopic(table: CommandTable, guard: AclGuard, topics: LocalTopics): void {
  const allows = (request: IncomingRequest, permission: Permission, groupId: number): boolean =>
    guard.allowsTopic(request.connection.peer, permission, topics.nameOf(groupId));
  for (const [command, permission] of REQUIRED_PERMISSIONS) {
    const handler = table.find(command);
    if (handler !== null) {
      const guarded: Handler = (request, body, start, end) => {
        if (!guard.isOn) {
          return handler(request, body, start, end);
        }
        // One fetch request can cover many partitions.
        const parts = command === MqCommand.fetch ? readFetch(body, start, end)?.parts : undefined;
        const denied = (parts ?? [request]).find(
          ({ groupId }) => !allows(request, permission, groupId),
        );
        if (denied === undefined) {
          return handler(request, body, start, end);
        }
        const topic = JSON.stringify(topics.nameOf(denied.groupId));
        return deny(request, `${VERBS[permission]} the topic ${topic}`);
      };
      table.off(command);
      table.on(command, guarded);
    }
  }
}

/** A client may use a consumer group if it may read all of the group's topics. */
export function groupGuard(guard: AclGuard): GroupGuard {
  // A coordinator calls `refuse` immediately after the check that failed.
  let denied: string | undefined;
  return {
    get isOn() {
      return guard.isOn;
    },
    mayRead({ connection }, topics) {
      denied = topics.find((topic) => !guard.allowsTopic(connection.peer, "read", topic));
      return denied === undefined;
    },
    refuse: (request) =>
      deny(request, `read the topic ${JSON.stringify(denied)} of the consumer group`),
  };
}

function deny(request: IncomingRequest, what: string): void {
  request.fail(Status.denied, "DT_SERVER_RIGHTS_DENIED", `the client is not permitted to ${what}`);
}
