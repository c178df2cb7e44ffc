import { expect, test } from "vitest";
import { LoginLimit } from "./login-limit.ts";

const OPTIONS = { maxLoginFailures: 3, loginFailureMs: 1000, maxLoginAddresses: 100 };

test("an address waits after its last allowed failure, until one failure expires", () => {
  const limit = new LoginLimit(OPTIONS);
  for (let count = 0; count < 3; count++) {
    expect(limit.waitMs("a", "user", 0)).toBe(0);
    limit.failed("a", "user", 0);
  }
  expect(limit.waitMs("a", "user", 0)).toBe(1000);
  expect(limit.waitMs("b", "user", 0)).toBe(0);
  expect(limit.waitMs("a", "user", 999)).toBe(1);
  expect(limit.waitMs("a", "user", 1000)).toBe(0);
  limit.failed("a", "user", 1000);
  expect(limit.waitMs("a", "user", 1000)).toBe(1000);
});

test("counts failures per user, and counts none without a limit", () => {
  const limit = new LoginLimit({ ...OPTIONS, maxLoginFailures: 1 });
  limit.failed("a", "alice", 0);
  expect(limit.waitMs("a", "alice", 0)).toBe(1000);
  expect(limit.waitMs("a", "bob", 0)).toBe(0);
  const none = new LoginLimit({ ...OPTIONS, maxLoginFailures: 0 });
  none.failed("a", "alice", 0);
  expect(none.waitMs("a", "alice", 0)).toBe(0);
});

test("releases expired entries", () => {
  const limit = new LoginLimit(OPTIONS);
  limit.failed("a", "user", 0);
  limit.failed("a", "user", 500);
  expect(limit.waitMs("a", "user", 1999)).toBe(0);
  expect(limit.size).toBe(1);
  expect(limit.waitMs("a", "user", 2000)).toBe(0);
  expect(limit.size).toBe(0);
});

test("caps the wait, however many failures occur", () => {
  const limit = new LoginLimit(OPTIONS);
  for (let count = 0; count < 1000; count++) {
    limit.failed("a", "user", 0);
  }
  expect(limit.waitMs("a", "user", 0)).toBe(10_000);
});

test("keeps only the most recent addresses, up to the limit", () => {
  const limit = new LoginLimit(OPTIONS);
  for (let address = 0; address < 1000; address++) {
    for (let count = 0; count < 3; count++) {
      limit.failed(`10.0.0.${address}`, "user", 0);
    }
  }
  expect(limit.size).toBe(100);
  expect(limit.waitMs("10.0.0.899", "user", 0)).toBe(0);
  expect(limit.waitMs("10.0.0.900", "user", 0)).toBe(1000);
});

test.each([
  ["2001:db8::1", "2001:db8::ffff:2", true],
  ["2001:db8:0:0:1::1", "2001:db8::2", true],
  ["2001:db8:1::1", "2001:db8:2::1", false],
  ["::1", "::2", true],
  ["::ffff:10.0.0.1", "10.0.0.1", true],
  ["::ffff:10.0.0.1", "::ffff:10.0.0.2", false],
])("%s and %s count as the same: %s", (one, other, isSame) => {
  const limit = new LoginLimit({ ...OPTIONS, maxLoginFailures: 1 });
  limit.failed(one, "user", 0);
  expect(limit.waitMs(other, "user", 0) > 0).toBe(isSame);
});
