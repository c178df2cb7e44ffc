// Whether a value is secret must not depend on the client's permissions. So a client that may read a namespace gets the secret keys of the
// related namespaces, but neither their values nor their schemas.
import { failRequest, type ReadWaiter } from "@dt/raft";
import type { IncomingRequest } from "@dt/rpc";
import { encodeRelatedSecrets } from "../../command/read/related-secrets.ts";
import { Rejection } from "../../rejection.ts";
import { namespaceOfPolicy } from "../../releases/records/release-keys.ts";
import { marksIn, relatedPolicies } from "../../releases/values/profile-secrets.ts";
import { toByteKey } from "../../store/byte-key.ts";
import { ValueNode } from "../../store/node.ts";
import type { Tree } from "../../store/tree.ts";
import { rejectRequest } from "../reject.ts";

/** Returns the read that responds to the request, or null after rejecting it. */
export function readRelatedSecrets(
  request: IncomingRequest,
  tree: Tree,
  policy: string,
): ReadWaiter | null {
  const namespace = namespaceOfPolicy(policy);
  if (namespace === null) {
    rejectRequest(request, Rejection.requestMalformed, "the key is not the policy of a namespace");
    return null;
  }
  const marksAt = (key: string): readonly string[] => {
    const node = tree.find(toByteKey(key));
    return node instanceof ValueNode
      ? marksIn(key, { kind: "value", value: node.copyValue() })
      : [];
  };
  return {
    ready: () => request.reply(encodeRelatedSecrets, relatedPolicies(namespace).flatMap(marksAt)),
    fail: (error) => failRequest(request, error),
  };
}
