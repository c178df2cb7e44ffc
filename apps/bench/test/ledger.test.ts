import assert from "node:assert/strict";
import { describe, test } from "vitest";
import { WriteLedger } from "../src/kv/write-ledger.ts";

describe("write ledger", () => {
  test("requires the last acknowledged write to be present", () => {
    const ledger = new WriteLedger(2);
    ledger.attempt(0, 5);
    ledger.acknowledge(0, 5);
    assert.equal(ledger.check(0, 5), null);
    assert.match(ledger.check(0, 4) ?? "", /write 5 was acknowledged, found 4/);
    assert.match(ledger.check(0, 0) ?? "", /found nothing/);
    assert.equal(ledger.check(1, 0), null, "a key that was never written may be missing");
  });

  test("allows an unacknowledged write, but none that was never attempted", () => {
    const ledger = new WriteLedger(1);
    ledger.attempt(0, 1);
    ledger.acknowledge(0, 1);
    ledger.attempt(0, 2);
    assert.equal(ledger.check(0, 1), null);
    assert.equal(ledger.check(0, 2), null);
    assert.match(ledger.check(0, 3) ?? "", /last one attempted was 2/);
  });
});
