import type { KvChannel } from "@dt/kv";
import { RaftError, type RaftClient, type RaftServer } from "@dt/raft";
import { RpcError } from "@dt/rpc";

/** How long a restarted replica looks for a leader before it serves its own state. */
const LEADER_MS = 1000;

/** Sends stale reads to this node's own replica, if it has one. Other nodes may be cut off, or at other revisions. */
export function preferLocalReplica(client: RaftClient, server: RaftServer): KvChannel {
  let foundNoLeader = false;
  return {
    stream: (method, groupId, request, options) => client.stream(method, groupId, request, options),
    call(command, groupId, encode, argument, decode, options) {
      const group = options?.anyMember === true ? server.group(groupId) : null;
      const self = group?.configuration.members.find(({ nodeId }) => nodeId === server.nodeId);
      if (group === null || self === undefined) {
        return client.call(command, groupId, encode, argument, decode, options);
      }
      const timeoutMs = options?.timeoutMs ?? client.timeoutMs;
      const callSelf = () =>
        client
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
      const hasLeader = group.leader() !== null;
      if (group.freshness().ageMs < Infinity || (foundNoLeader && !hasLeader)) {
        return callSelf();
      }
      // Until a restarted replica has caught up, its state may be older than what it has served before.
      const atLeader = {
        ...options,
        anyMember: false,
        timeoutMs: hasLeader ? timeoutMs : Math.min(timeoutMs, LEADER_MS),
      };
      return client
        .call(command, groupId, encode, argument, decode, atLeader)
        .catch((error: unknown) => {
          if (!(
            error instanceof RaftError ||
            (error instanceof RpcError && error.code === "DT_RPC_TIMEOUT")
          )) {
            throw error;
          }
          foundNoLeader = true;
          return callSelf();
        });
    },
  };
}
