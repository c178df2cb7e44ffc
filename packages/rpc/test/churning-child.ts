// One of several processes that call each other's groups while each removes and adds its own. The parent sends
// the addresses of the others, and collects the handled messages once all calls have completed.
import {
  CommandTable,
  RpcClient,
  RpcError,
  RpcServer,
  Status,
  type Handler,
} from "../src/index.ts";
import { ECHO, readText, writeText } from "./support/bodies.ts";

/** Requests of group 0 have the short header. */
const GROUP_IDS = [0, 1, 2, 3, 17, 18, 33, 0x10000, 0x8000_0001, 0xffff_fff1, 0xffff_fff2];
const CALLS = 100;
const PAUSE_MS = 1;
const [, , own = ""] = process.argv;

const handled: string[] = [];
const server = new RpcServer();

const handlerOf =
  (groupId: number): Handler =>
  (request, body, start, end) => {
    handled.push(`${own}/${groupId} ${readText(body, start, end)}`);
    request.reply(writeText, `${own}/${groupId}`);
  };

function register(groupId: number): void {
  server.groups.register(groupId, new CommandTable().on(ECHO, handlerOf(groupId)));
}

/** Drains or unregisters each group in turn, and registers it again shortly after. */
async function churn(): Promise<never> {
  for (let round = 0; ; round++) {
    const groupId = GROUP_IDS[1 + (round % (GROUP_IDS.length - 1))] ?? 0;
    if (round % 3 === 0) {
      await server.groups.retire(groupId, 10_000);
    } else {
      server.groups.unregister(groupId);
    }
    await pause();
    register(groupId);
  }
}

/**
 * Delivers each message once, by retrying only calls that were certainly not handled. Resolves to
 * the number of retries.
 */
async function send(client: RpcClient, target: string, groupId: number): Promise<number> {
  let rejected = 0;
  for (let serial = 0; serial < CALLS; serial++) {
    const name = `${target}/${groupId} from ${own}, ${serial}`;
    for (;;) {
      try {
        const response = await client.call(ECHO, groupId, 0, writeText, name, readText);
        if (response !== `${target}/${groupId}`) {
          throw new Error(`${name} got the response ${response}`);
        }
        break;
      } catch (error) {
        const isAway =
          error instanceof RpcError &&
          (error.status === Status.groupNotFound || error.status === Status.groupStopped);
        if (!isAway || error.mayHaveExecuted) {
          throw error;
        }
        rejected++;
        await pause();
      }
    }
  }
  return rejected;
}

function pause(): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, PAUSE_MS);
  });
}

async function callAll(others: Readonly<Record<string, number>>): Promise<number> {
  const sent = Object.entries(others).map(async ([target, port]) => {
    const client = new RpcClient({ address: { host: "127.0.0.1", port } });
    await client.connect();
    const rejected = await Promise.all(GROUP_IDS.map((groupId) => send(client, target, groupId)));
    return rejected.reduce((sum, count) => sum + count, 0);
  });
  return (await Promise.all(sent)).reduce((sum, count) => sum + count, 0);
}

server.commands.on(ECHO, handlerOf(0));
GROUP_IDS.slice(1).forEach(register);
const address = await server.listen({ host: "127.0.0.1", port: 0 });
process.send?.("port" in address ? address.port : 0);
process.on("message", (message: Readonly<Record<string, number>> | "report") => {
  if (message === "report") {
    process.send?.(handled);
  } else {
    void churn();
    void callAll(message).then((rejected) => process.send?.(rejected));
  }
});
process.on("disconnect", () => process.kill(process.pid, "SIGKILL"));
