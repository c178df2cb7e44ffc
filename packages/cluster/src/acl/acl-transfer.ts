// Copies the ACL to a node whose replica of the config group is stuck, because of a broken link to the leader, a wrong MTU or a
// full disk. Its own groups may still have their quorum, and it may be the only node that can lead them.
import { hash } from "node:crypto";
import type { KvStateMachine } from "@dt/kv";
import { valuesIn } from "@dt/kv/internal";
import type { Member, RaftClient } from "@dt/raft";
import { ServerError } from "../errors.ts";
import { AclValues, type AclPart, type AclPartRequest } from "../gen/groups.ts";
import { ACL_ROOT } from "../metadata/names.ts";
import { NO_GROUP, nodeService } from "../status/node-reports.ts";
import { MAX_AGE_MS } from "./acl-age.ts";
import { ROLES, USERS } from "./acl-entry.ts";
import type { AclCopy } from "./acl-source.ts";

/** With the rest of its report, a part passes a link that drops full-size packets. */
const PART_BYTES = 640;
const RESPONSE_MS = 1000;

/** Serves the ACL of this node's own replica. */
export class AclSender {
  readonly #tree: KvStateMachine["directory"];
  readonly #ageMs: () => number;
  #encoded = { revision: -1, digest: "", bytes: Buffer.alloc(0) };

  /** `ageMs` is `AclAge.replicaAgeMs`. */
  constructor(tree: KvStateMachine["directory"], ageMs: () => number) {
    this.#tree = tree;
    this.#ageMs = ageMs;
  }

  /** Undefined if the replica is so old that a copy would soon expire. */
  partOf({ offset, knownDigest }: AclPartRequest): AclPart | undefined {
    const ageMs = Math.ceil(this.#ageMs());
    if (ageMs > (3 * MAX_AGE_MS) / 4) {
      return undefined;
    }
    if (this.#encoded.revision !== this.#tree.revision) {
      this.#encode();
    }
    const { revision, digest, bytes } = this.#encoded;
    const part = bytes.subarray(offset, digest === knownDigest ? offset : offset + PART_BYTES);
    return { revision, digest, ageMs, totalBytes: bytes.length, part };
  }

  #encode(): void {
    const values = [ACL_ROOT, ROLES, USERS].flatMap((directory) =>
      Array.from(valuesIn(this.#tree, directory), (each) => ({
        directory,
        key: each.key,
        modRevision: each.modRevision,
        value: each.copyValue(),
      })),
    );
    const bytes = Buffer.from(AclValues.encode({ values }).finish());
    this.#encoded = { revision: this.#tree.revision, digest: hash("sha256", bytes), bytes };
  }
}

/** Copies the ACL from the first of these nodes that has a recent one. An unchanged `known` copy is only renewed. Rejects if none does. */
export async function fetchAcl(
  client: RaftClient,
  nodes: readonly Member[],
  known: AclCopy | null,
): Promise<AclCopy> {
  const ask = async (node: Member, offset: number) => {
    const service = await nodeService(client, node, RESPONSE_MS);
    const askedMs = performance.now();
    const request = { offset, knownDigest: known?.digest ?? "" };
    const { aclPart } = await service.report({ firstGroupId: NO_GROUP, aclPart: request });
    if (aclPart === undefined) {
      const reason = `node ${node.nodeId} has no recent permissions`;
      throw new ServerError({ code: "DT_SERVER_NOT_READY", reason });
    }
    return { ...aclPart, node, completeMs: askedMs - aclPart.ageMs };
  };
  let last = await Promise.any(nodes.map((node) => ask(node, 0)));
  const { node, digest, totalBytes } = last;
  const parts = [last.part];
  const isKnown = digest === known?.digest;
  for (let offset = last.part.length; !isKnown && offset < totalBytes; offset += last.part.length) {
    last = await ask(node, offset);
    if (last.digest !== digest || last.part.length === 0) {
      const reason = `the permissions of node ${node.nodeId} have changed during the transfer`;
      throw new ServerError({ code: "DT_SERVER_NOT_READY", reason });
    }
    parts.push(last.part);
  }
  const { values } = isKnown ? known : AclValues.decode(Buffer.concat(parts));
  return { revision: last.revision, digest, values, completeMs: last.completeMs };
}
