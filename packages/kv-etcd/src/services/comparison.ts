import type { KvClient, KvNode, ListOptions } from "@dt/kv";
import { toSpan } from "./key-range.ts";
import { pagesOf } from "./range.ts";
import { operandOf, type Comparison } from "./txn-request.ts";

/** Evaluates comparisons with reads. A span without keys is compared as one absent key. */
export async function allHold(
  client: KvClient,
  comparisons: readonly Comparison[],
  options: ListOptions,
): Promise<boolean> {
  for (const comparison of comparisons) {
    const span = toSpan(comparison);
    for await (const { entries } of pagesOf(
      client,
      span,
      await client.list(span, options),
      options,
    )) {
      const nodes = entries.length === 0 ? [null] : entries.map(({ node }) => node);
      if (!nodes.every((node) => holds(comparison, node))) {
        return false;
      }
    }
  }
  return true;
}

function holds(comparison: Comparison, node: KvNode | null): boolean {
  const { target = "VERSION", result = "EQUAL", value = new Uint8Array() } = comparison;
  const matches = (order: number | bigint): boolean => {
    const unequal = order < 0 ? "LESS" : "GREATER";
    return Number(order) !== 0 ? result === unequal || result === "NOT_EQUAL" : result === "EQUAL";
  };
  if (target === "VALUE") {
    return node?.kind === "value" && matches(Buffer.compare(node.value, value));
  }
  const { version: VERSION, createRevision: CREATE, modRevision: MOD, lease: LEASE } = node ?? {};
  const actual = BigInt({ VERSION, CREATE, MOD, LEASE }[target] ?? 0);
  return matches(BigInt.asIntN(64, actual) - BigInt(operandOf(comparison)));
}
