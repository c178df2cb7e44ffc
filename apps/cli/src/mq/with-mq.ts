import type { MqClient } from "@dt/mq";
import { MqConnection } from "@dt/mq/internal";
import type { CliContext } from "../cli-context.ts";
import { CliError } from "../cli-error.ts";
import { withClient, type ConnectOptions } from "../client/connect.ts";

/** Runs `use` with a queue client. See `withClient`. */
export function withMq<T>(
  context: CliContext,
  options: ConnectOptions,
  isRead: boolean,
  use: (mq: MqConnection) => Promise<T>,
): Promise<T> {
  return withClient(context, options, (raft) => use(new MqConnection(raft)), { isRead });
}

/**
 * Every message is a waiting job of a queue that does not exist yet, so a misspelled name would appear to work.
 * Unless `mustExist` is set, any name is accepted for a topic without queues.
 */
export async function checkQueue(
  mq: MqClient,
  topic: string,
  queue: string,
  mustExist: boolean = false,
): Promise<void> {
  const names = (await mq.describeQueues(topic))
    .map((each) => each.queue)
    .filter((name) => name !== "(no worker yet)");
  if ((mustExist || names.length > 0) && !names.includes(queue)) {
    const others = names.length > 0 ? `, only ${names.join(", ")}` : "";
    const advice = mustExist ? "; dt mq queue set creates a queue before its first worker" : "";
    const message = `the topic has no queue ${JSON.stringify(queue)}${others}${advice}`;
    throw new CliError({ code: "DT_CLI_NO_QUEUE", message });
  }
}
