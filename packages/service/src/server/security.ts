import { CONFIG_GROUP_ID, type ClusterSecurity, type OpenNode } from "@dt/cluster";
import { Status } from "@dt/rpc";

const KEY_VALUE_COMMANDS = { first: 32, last: 63 };
export const NO_KEY_VALUE = "this node does not serve the key-value commands";

/** Implements `ReplicaOptions.denyKeyValue`. The cluster metadata has other commands. */
export function denyKeyValueCommands(
  { raft }: OpenNode,
  security: ClusterSecurity | undefined,
): undefined {
  const table = raft.commands(CONFIG_GROUP_ID);
  for (let command = KEY_VALUE_COMMANDS.first; command <= KEY_VALUE_COMMANDS.last; command++) {
    const [handler, name] = [table.find(command), table.nameOf(command)];
    if (handler !== null) {
      table.off(command);
      table.on(
        command,
        (request, ...rest) =>
          security?.isAdmin?.(request.connection.peer.identity) === true
            ? handler(request, ...rest)
            : request.fail(Status.denied, "DT_RPC_DENIED", NO_KEY_VALUE),
        name,
      );
    }
  }
}
