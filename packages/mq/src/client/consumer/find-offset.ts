import { encodeFind, type SeekTarget } from "../../command/find.ts";
import { MqCommand } from "../../command/numbers.ts";
import { decodeOffset } from "../../command/offset.ts";
import type { MqChannel } from "../channel.ts";
import { toMqError } from "../to-mq-error.ts";

/** Asks a partition for the offset of `to`, unless that is an offset already. */
export function findOffset(
  channel: MqChannel,
  groupId: number,
  to: SeekTarget | { readonly offset: number },
): Promise<number> {
  if (typeof to !== "string" && "offset" in to) {
    return Promise.resolve(to.offset);
  }
  const options = { idempotent: true, toError: toMqError };
  return channel.call(MqCommand.find, groupId, encodeFind, to, decodeOffset, options);
}
