// Hot path: per call.
import type { Decode } from "@dt/rpc";
import { decodeBatchGetReply, type BatchGetReply } from "../command/read/batch-get.ts";
import { decodeBatchPutReply, type BatchPutResult } from "../command/write/batch-put.ts";
import { decodeCasReply, type CasResult } from "../command/write/cas.ts";
import { decodeGetReply } from "../command/read/get.ts";
import { decodeJoinedReply, type JoinedOutcome } from "../command/write/joined-puts.ts";
import {
  decodeCountReply,
  decodeKeysReply,
  decodeListReply,
  type CountResponse,
  type KvEntry,
  type KvKey,
  type KvPage,
} from "../command/read/list.ts";
import type { KvNode } from "../command/node-record.ts";
import { decodeRevision } from "../command/write/put.ts";
import { decodeEntries, decodeKeys, type ReadReply } from "../command/read/range.ts";
import { decodeTxns, type BatchResult } from "../command/txn/txn-response.ts";

/** Decodes a client's responses and tracks the highest revision in them. */
export class ResponseDecoder {
  // The two most common decoders do not use `#tracking`, so that V8 keeps them monomorphic.
  readonly write: Decode<number> = (body, start, end) => {
    const revision = decodeRevision(body, start, end);
    this.note(revision);
    return revision;
  };
  readonly node: Decode<KvNode | null> = (body, start, end) => {
    const node = decodeGetReply(body, start, end);
    if (node !== null) {
      this.note(node.modRevision);
    }
    return node;
  };
  readonly cas: Decode<CasResult> = this.#tracking(decodeCasReply, (result) =>
    result.isSwapped ? result.revision : result.modRevision,
  );
  readonly txns: Decode<readonly BatchResult[]> = this.#tracking(decodeTxns, lastRevision);
  readonly puts: Decode<readonly BatchPutResult[]> = this.#tracking(
    decodeBatchPutReply,
    lastRevision,
  );
  readonly joined: Decode<readonly JoinedOutcome[]> = this.#tracking(
    decodeJoinedReply,
    (outcomes) => outcomes.findLast((outcome) => typeof outcome === "number") ?? 0,
  );
  readonly nodes: Decode<BatchGetReply> = this.#tracking(decodeBatchGetReply, revisionOf);
  readonly list: Decode<KvPage<KvEntry>> = this.#tracking(decodeListReply, revisionOf);
  readonly listedKeys: Decode<KvPage<KvKey>> = this.#tracking(decodeKeysReply, revisionOf);
  readonly count: Decode<CountResponse> = this.#tracking(decodeCountReply, revisionOf);
  readonly entries: Decode<ReadReply<KvEntry>> = this.#tracking(decodeEntries, revisionOf);
  readonly keys: Decode<ReadReply<KvKey>> = this.#tracking(decodeKeys, revisionOf);
  #revision = 0;

  get revision(): number {
    return this.#revision;
  }

  note(revision: number): void {
    if (revision > this.#revision) {
      this.#revision = revision;
    }
  }

  #tracking<T>(decode: Decode<T>, revisionIn: (response: T) => number): Decode<T> {
    return (body, start, end) => {
      const response = decode(body, start, end);
      this.note(revisionIn(response));
      return response;
    };
  }
}

function revisionOf({ revision }: { readonly revision: number }): number {
  return revision;
}

/** Items are applied in order, so the last successful one has the highest revision. */
function lastRevision(results: readonly (BatchPutResult | BatchResult)[]): number {
  const last = results.findLast((result) => result.isOk);
  return last?.isOk === true ? last.revision : 0;
}
