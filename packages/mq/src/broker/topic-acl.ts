// Hot path while the ACL is enabled: per request.
import type { Permission } from "@dt/cluster";
import type { AclGuard } from "@dt/cluster/internal";
import { outdatedPermissions } from "@dt/kv/internal";
import { Status, type CommandTable, type Handler, type IncomingRequest } from "@dt/rpc";
import { readFetch } from "../command/fetch.ts";
import { MqCommand } from "../command/numbers.ts";
import type { GroupGuard } from "../group/group-permissions.ts";
import type { LocalTopics } from "./local-topics.ts";

/** The permission that each command of a partition requires. */
const REQUIRED_PERMISSIONS: ReadonlyMap<number, Permission> = new Map([
  [MqCommand.produce, "write"],
  [MqCommand.resumeProduce, "write"],
  [MqCommand.trim, "admin"],
  [MqCommand.compact, "admin"],
  [MqCommand.fetch, "read"],
  [MqCommand.find, "read"],
  [MqCommand.describe, "read"],
  [MqCommand.histories, "read"],
  [MqCommand.take, "read"],
  [MqCommand.settle, "read"],
  [MqCommand.awaitWork, "read"],
  [MqCommand.queues, "read"],
  [MqCommand.findJob, "read"],
  [MqCommand.cancelJob, "write"],
  [MqCommand.notRetried, "read"],
  [MqCommand.markRetried, "write"],
  [MqCommand.removeLetters, "write"],
  [MqCommand.deleteQueue, "admin"],
  [MqCommand.inspectQueue, "read"],
  [MqCommand.changeJobs, "write"],
  [MqCommand.manageQueue, "admin"],
]);

/** How a denial names the commands that require `admin`. */
const ACTIONS: ReadonlyMap<number, string> = new Map([
  [MqCommand.trim, "trim"],
  [MqCommand.compact, "compact"],
  [MqCommand.deleteQueue, "delete a work queue of"],
  [MqCommand.manageQueue, "manage a work queue of"],
]);

/** Makes the handlers of a partition or a coordinator reject requests while the node's permissions may be outdated. */
export function requireCurrentAcl(table: CommandTable, guard: AclGuard): void {
  wrapHandlers(
    table,
    (handler) => (request, body, start, end) =>
      guard.isCurrent(request, false)
        ? handler(request, body, start, end)
        : request.reject(outdatedPermissions()),
  );
}

/** Wraps the handlers of partitions in permission checks for their topics. Throws for a command without a listed permission. */
export function guardTopic(table: CommandTable, guard: AclGuard, topics: LocalTopics): void {
  wrapHandlers(table, (handler, command) => {
    const permission = REQUIRED_PERMISSIONS.get(command);
    if (permission === undefined) {
      throw new Error(`no permission is listed for command ${command} of a partition`);
    }
    return (request, body, start, end) => {
      if (!guard.isOn) {
        return handler(request, body, start, end);
      }
      // One fetch request can cover many partitions.
      const parts = command === MqCommand.fetch ? readFetch(body, start, end)?.parts : undefined;
      for (const { groupId } of parts ?? [request]) {
        const topic = topics.nameOf(groupId);
        if (!guard.allowsTopic(request.connection.peer, permission, topic)) {
          const action = ACTIONS.get(command) ?? permission;
          return deny(request, `${action} the topic ${JSON.stringify(topic)}`, permission);
        }
      }
      return handler(request, body, start, end);
    };
  });
}

function wrapHandlers(
  table: CommandTable,
  wrap: (handler: Handler, command: number) => Handler,
): void {
  for (const command of Object.values(MqCommand)) {
    const handler = table.find(command);
    if (handler !== null) {
      table.off(command);
      table.on(command, wrap(handler, command));
    }
  }
}

/** Returns whether the caller has a permission on a topic. If not, it rejects the request. */
export function checkTopic(
  request: IncomingRequest,
  guard: AclGuard,
  permission: Permission,
  topic: string,
): boolean {
  const isAllowed = guard.allowsTopic(request.connection.peer, permission, topic);
  if (!isAllowed) {
    deny(request, `${permission} the topic ${JSON.stringify(topic)}`, permission);
  }
  return isAllowed;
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
      deny(request, `read the topic ${JSON.stringify(denied)} of the consumer group`, "read"),
  };
}

function deny(request: IncomingRequest, what: string, permission: Permission): void {
  const { kind, name } = request.connection.peer.identity;
  const message = `${kind}:${name} is not permitted to ${what} without the ${permission} permission`;
  request.fail(Status.denied, "DT_SERVER_RIGHTS_DENIED", message);
}
