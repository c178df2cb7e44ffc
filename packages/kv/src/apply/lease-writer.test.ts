import { ByteWriter } from "@dt/codec";
import { expect, test } from "vitest";
import { encodeGrant } from "../command/lease.ts";
import { Rejection } from "../rejection.ts";
import { KvStateMachine } from "../state-machine.ts";
import { MAX_TTL_MS } from "../store/leases.ts";
import { complete } from "../store/work.ts";
import { writeLease } from "./lease-writer.ts";

test("only a flat store at feature level 2 grants a lease of more than 366 days", () => {
  const writer = new ByteWriter();
  encodeGrant(writer, { id: 1n, ttlMs: MAX_TTL_MS + 1 });
  const grant = ({ tree }: KvStateMachine, level: number): number =>
    complete(writeLease(tree, writer.buf, 0, writer.pos, 0, level, 1), tree.slice);
  expect(grant(KvStateMachine.flat(), 1)).toBe(Rejection.leaseTtl);
  expect(grant(new KvStateMachine(), 2)).toBe(Rejection.leaseTtl);
  expect(grant(KvStateMachine.flat(), 2)).toBe(0);
});
