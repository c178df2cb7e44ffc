import type { KvChannel } from "@dt/kv";
import type { RaftClient, RaftServer } from "@dt/raft";
import { RpcError } from "@dt/rpc";

/** Sends stale reads to this node's own replica, if it has one. Other nodes may be cut off, or at other revisions. */
export function preferLocalReplica(client: RaftClient, server: RaftServer): KvChannel {
  return {
    stream: (method, groupId, request, options) => client.stream(method, groupId, request, options),
    call(command, groupId, encode, argument, decode, options) {
      const group = options?.anyMember === true ? server.group(groupId) : null;
      const self = group?.configuration.members.find(({ nodeId }) => nodeId === server.nodeId);
      if (self === undefined) {
        return client.call(command, groupId, encode, argument, decode, options);
      }
      if (group?.freshness().ageMs === Infinity) {
        // Until a restarted replica has caught up, its state may be older than what it has served before.
        return client.call(command, groupId, encode, argument, decode, {
          ...options,
          anyMember: false,
        });
      }
      const timeoutMs = options?.timeoutMs ?? client.timeoutMs;
      return client
        .connectTo(self)
        .then((channel) => {
          const connection = "connection" in channel ? channel.connection : channel;
          if (connection === null) {
            throw new Error("the connection to this node has closed");
          }
          return connection.call(command, groupId, timeoutMs, encode, argument, decode);
        })
        .catch((error: unknown) => {
          const rejection =
            error instanceof RpcError ? options?.toError?.(error, argument) : undefined;
          if (rejection !== undefined && rejection !== error) {
            throw rejection;
          }
          // The replica is starting or stopping, so any other may respond.
          return client.call(command, groupId, encode, argument, decode, options);
        });
    },
  };
}
