import { KvStateMachine } from "@dt/kv";
import { digestPart } from "@dt/kv/internal";
import type { RaftServer } from "@dt/raft";
import { addService, type CommandTable } from "@dt/rpc";
import { REPLICA_COMMANDS } from "../commands.ts";
import { whenReadable } from "../config-group/when-readable.ts";
import { ReplicasDefinition, type DigestReply, type DigestRequest } from "../gen/replicas.ts";

const NOTHING: DigestReply = { digest: "", isBehind: false };

/** Adds the command that returns digests of this node's replicas to their leaders. */
export function addDigestService(table: CommandTable, raft: Pick<RaftServer, "group">): void {
  const digest = async (request: DigestRequest): Promise<DigestReply> => {
    const { groupId, isDirectory, revision, count } = request;
    const group = raft.group(groupId);
    const stateMachine = group?.stateMachine;
    if (group === null || !(stateMachine instanceof KvStateMachine)) {
      return NOTHING;
    }
    const tree = isDirectory ? stateMachine.directory : stateMachine.tree;
    if (tree.revision < revision) {
      await whenReadable(group, true);
    }
    if (tree.revision < revision) {
      return { digest: "", isBehind: true };
    }
    const [after, to] = [request.after, request.to].map((key) =>
      Buffer.from(key).toString("latin1"),
    );
    const part = digestPart(tree, { revision, after: after ?? "", to: to ?? "", count });
    return part === null ? NOTHING : { digest: part.digest, isBehind: false };
  };
  addService(table, ReplicasDefinition, { digest }, { commands: REPLICA_COMMANDS });
}
