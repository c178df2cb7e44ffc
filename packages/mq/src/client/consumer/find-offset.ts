import type { ByteWriter } from "@dt/codec";
import type { RpcError } from "@dt/rpc";
import { encodeFind, type SeekTarget } from "../../command/find.ts";
import { MqCommand } from "../../command/numbers.ts";
import { decodeOffset } from "../../command/offset.ts";
import { decodeJson } from "../../group/group-request.ts";
import { WITH_UNCOMMITTED, type Histories } from "../../history.ts";
import type { MqChannel } from "../channel.ts";
import { isOutage } from "../outage.ts";
import { JOB_CALL, unlessLevel } from "../queue/queue-calls.ts";
import { isDenied, toMqError } from "../to-mq-error.ts";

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

/** Asks a partition for its histories. With `isStrict`, they include `withUncommitted`. A leader of an earlier version knows none. */
export async function findHistories(
  channel: MqChannel,
  groupId: number,
  isStrict: boolean = false,
): Promise<Histories> {
  const encode = (writer: ByteWriter): void => writer.u8(isStrict ? WITH_UNCOMMITTED : 0);
  const decode = decodeJson<Histories>;
  const found = channel.call(MqCommand.histories, groupId, encode, null, decode, JOB_CALL);
  return (await found.catch(unlessLevel)) ?? [];
}

/** Like `findHistories`, for calls that 0.4.0 made without it. Returns null if `authorize` does not permit the command. */
export function findPermittedHistories(
  channel: MqChannel,
  groupId: number,
  isStrict: boolean = false,
): Promise<Histories | null> {
  return findHistories(channel, groupId, isStrict).catch((error: unknown) => {
    // The permission for the topic may return, and the caller then needs the histories.
    const isRevoked = (error as RpcError).remoteCode === "DT_SERVER_RIGHTS_DENIED";
    return isDenied(error) && !isOutage(error) && !isRevoked ? null : Promise.reject(error);
  });
}
