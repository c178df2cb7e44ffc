import { encodeFind, type SeekTarget } from "../../command/find.ts";
import { MqCommand } from "../../command/numbers.ts";
import { decodeOffset } from "../../command/offset.ts";
import type { MqChannel } from "../channel.ts";
import { toMqError } from "../to-mq-error.ts";

/** Asks a partition for the offset of `to`. */
export function findOffset(channel: MqChannel, groupId: number, to: SeekTarget): Promise<number> {
  const options = { idempotent: true, toError: toMqError };
  return channel.call(MqCommand.find, groupId, encodeFind, to, decodeOffset, options);
}
