import type { MqClient } from "@dt/mq";
import { CliError } from "../cli-error.ts";
import { StopSignal } from "../dev/stop-signal.ts";
import { print, type Terminal } from "../terminal.ts";
import type { ConsumeOptions } from "./consume.ts";
import { formatMessage } from "./format-message.ts";
import { reportRetries } from "./report-retries.ts";

/** Prints messages as a member of a consumer group, which remembers them, until it is stopped. */
export async function consumeAsMember(
  { stdout, stderr }: Terminal,
  mq: MqClient,
  topic: string,
  group: string,
  { from, partition, count = Infinity, output }: ConsumeOptions,
): Promise<void> {
  if (partition !== undefined || (typeof from !== "string" && "offset" in from)) {
    const message =
      "a consumer group shares the partitions out, and begins at no offset; dt mq seek moves it";
    throw new CliError({ code: "DT_CLI_USAGE", message });
  }
  const member = mq.group(group, topic, { from, onError: reportRetries(stderr) });
  // The `finally` block awaits the result.
  const close = (): void => void member.close().catch(() => {});
  const stop = new StopSignal();
  stop.signal.addEventListener("abort", close);
  let left = count;
  try {
    for await (const message of member) {
      await print(stdout, Buffer.concat(formatMessage(message, output)));
      if (--left === 0) {
        // A break would leave this message unfinished, and the group would deliver it again.
        close();
      }
    }
  } finally {
    await member.close().finally(() => stop.release());
  }
}
