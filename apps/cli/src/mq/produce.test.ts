import { MqClient, MqCommand, type Message, type MqChannel } from "@dt/mq";
import { RaftError } from "@dt/raft";
import { expect, it } from "vitest";
import { CliError } from "../cli-error.ts";
import { sendAll } from "./produce.ts";

it("reports an unknown outcome in preference to a later invalid line", async () => {
  const unknown = new RaftError({ code: "DT_RAFT_OUTCOME_UNKNOWN", command: MqCommand.produce });
  const sent = Promise.withResolvers<void>();
  const topic = { name: "orders", groupIds: [7], maxBatchBytes: 1 << 20 };
  const channel: MqChannel = {
    call: (command) => {
      if (command === MqCommand.topics) {
        return Promise.resolve([topic] as never);
      }
      sent.resolve();
      return Promise.reject(unknown);
    },
  };
  async function* input(): AsyncGenerator<{ message: Message }[]> {
    yield [{ message: { value: "good" } }];
    await sent.promise;
    throw new CliError({
      code: "DT_CLI_USAGE",
      message: "line 2 of the input is not a valid message",
    });
  }
  await using producer = new MqClient(channel).producer();
  const progress = { advance: () => {}, stop: () => {} };
  const sending = sendAll(producer, "orders", input(), (message) => message, progress);
  await expect(sending).rejects.toBe(unknown);
});
