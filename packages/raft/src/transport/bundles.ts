import { randomInt } from "node:crypto";
import type { RpcServer } from "@dt/rpc";
import { CruisingGroups, type CruisingParts } from "../node/cruise/cruising-groups.ts";
import { decodeBundle, decodeBundleReply } from "./bundle-codec.ts";
import { BUNDLE_COMMAND, BUNDLE_REPLY_COMMAND } from "./commands.ts";
import type { RpcTransport } from "./rpc-transport.ts";

/** Has the groups of a node cruise together with those of the nodes that know bundles. */
export function bundleOver(
  server: RpcServer,
  transport: RpcTransport,
  parts: Omit<CruisingParts, "link" | "firstNumber">,
): CruisingGroups {
  const firstNumber = randomInt(1, 2 ** 48);
  const cruising = new CruisingGroups({ ...parts, link: transport, firstNumber });
  const onMalformed = (peer: number): void => {
    transport.counters.malformed++;
    parts.logger.error({ peer }, "bad bundle");
  };
  server.commands.on(BUNDLE_COMMAND, (request, body, start, end) => {
    const from = transport.senderOf(request);
    const bundle = from === 0 ? null : decodeBundle(body, start, end);
    if (bundle !== null) {
      cruising.onBundle(from, bundle);
    } else if (from !== 0) {
      onMalformed(from);
    }
  });
  server.commands.on(BUNDLE_REPLY_COMMAND, (request, body, start, end) => {
    const from = transport.senderOf(request);
    const reply = from === 0 ? null : decodeBundleReply(body, start, end);
    if (reply !== null) {
      cruising.onReply(from, reply);
    } else if (from !== 0) {
      onMalformed(from);
    }
  });
  return cruising;
}
