import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import {
  CommandTable,
  Status,
  addService,
  createClient,
  type ServiceContext,
} from "../src/index.ts";
import { ChatDefinition, line, type Chat } from "./support/chat.ts";
import { failureOf } from "./support/failure.ts";
import { forever } from "./support/forever.ts";
import { startPair } from "./support/pair.ts";

const A_DAY_MS = 86_400_000;

/** Streams one line, and fails with the error of `wait`. */
function chatThatWaits(wait: (signal: AbortSignal) => Promise<unknown>): Chat {
  const unused = (): never => {
    throw new Error("not called");
  };
  return {
    rooms: unused,
    async *history(_request: unknown, context: ServiceContext) {
      yield line("first");
      await wait(context.stopping);
    },
    import: unused,
    join: unused,
  };
}

const ways: [string, (signal: AbortSignal) => Promise<unknown>][] = [
  ["throws the reason", forever],
  ["waits in a Node.js function", (signal) => sleep(A_DAY_MS, null, { signal })],
];

test.each(ways)(
  "a stream whose method %s notifies its caller that the group is stopping",
  async (_, wait) => {
    const { server, client } = await startPair();
    const table = new CommandTable();
    addService(table, ChatDefinition, chatThatWaits(wait));
    server.groups.register(7, table);
    const lines = createClient(ChatDefinition, client, { groupId: 7 }).history({ room: "" });
    await lines.next();
    const failure = failureOf(lines.next());
    expect(await server.groups.retire(7, A_DAY_MS)).toBe(true);
    expect(await failure).toMatchObject({
      status: Status.groupStopped,
      remoteCode: "DT_RPC_GROUP_STOPPED",
    });
  },
);

test.each(ways)(
  "a stream whose method %s notifies its caller that the node is stopping",
  async (_, wait) => {
    const { server, client } = await startPair();
    const table = new CommandTable();
    addService(table, ChatDefinition, chatThatWaits(wait));
    server.groups.register(7, table);
    addService(server.commands, ChatDefinition, chatThatWaits(wait));
    const failures: Promise<unknown>[] = [];
    for (const groupId of [7, 0]) {
      const lines = createClient(ChatDefinition, client, { groupId }).history({ room: "" });
      await lines.next();
      failures.push(failureOf(lines.next()));
    }
    const closed = server.close({ drainMs: A_DAY_MS });
    for (const failure of await Promise.all(failures)) {
      expect(failure).toMatchObject({ status: Status.stopping, remoteCode: "DT_RPC_STOPPING" });
    }
    await closed;
  },
);
