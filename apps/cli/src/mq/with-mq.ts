import { MqClient } from "@dt/mq";
import type { CliContext } from "../cli-context.ts";
import { withClient, type ConnectOptions } from "../client/connect.ts";

/** Runs `use` with a queue client. See `withClient`. */
export function withMq<T>(
  context: CliContext,
  options: ConnectOptions,
  isRead: boolean,
  use: (mq: MqClient) => Promise<T>,
): Promise<T> {
  return withClient(context, options, (raft) => use(new MqClient(raft)), { isRead });
}
