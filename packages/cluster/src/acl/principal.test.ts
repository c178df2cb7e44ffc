import * as fc from "fast-check";
import { expect, it } from "vitest";
import { PERMISSIONS, TOPIC_SPACE, type Permission } from "./acl-entry.ts";
import { Principal, type RoleGrant } from "./principal.ts";

function grant(prefix: string, right: Permission, groupId = 1): RoleGrant {
  return { prefix, right, groupId, role: "role" };
}

it.each([
  ["app/db", false, true],
  ["app/db/host", false, true],
  ["app/dbx", false, false],
  ["app", false, false],
  ["", false, false],
  ["app/db", true, false],
  ["app/db/", true, true],
  ["app/db/h", true, true],
  ["app/d", true, false],
  ["", true, false],
])("read permission on app/db covers %j (as a prefix: %s): %s", (key, isPrefix, isAllowed) => {
  const principal = new Principal([grant("app/db", "read")]);
  expect(principal.find("read", 1, key, isPrefix) !== null).toBe(isAllowed);
  expect(principal.find("write", 1, key, isPrefix)).toBeNull();
  expect(principal.find("read", 2, key, isPrefix)).toBeNull();
});

it("splits topic names at dots", () => {
  const principal = new Principal([grant("orders", "write", TOPIC_SPACE)]);
  expect(principal.find("read", TOPIC_SPACE, "orders.eu", false)).not.toBeNull();
  expect(principal.find("read", TOPIC_SPACE, "orders-eu", false)).toBeNull();
});

it.each([
  ["shop", "shop", false, true],
  ["shop", "shop.a-changelog", false, true],
  ["shop", "shop-changelog", false, false],
  ["shop", "shop", true, false],
  ["shop-", "shop-changelog", false, true],
  ["shop-", "shop-", true, true],
  ["shop-", "shop", false, false],
  ["", "any", false, true],
])("create on %j covers %j (as a prefix: %s): %s", (prefix, topic, isPrefix, isAllowed) => {
  const holds = (held: Permission, wanted: Permission): boolean =>
    new Principal([grant(prefix, held, TOPIC_SPACE)]).find(wanted, TOPIC_SPACE, topic, isPrefix) !==
    null;
  expect([holds("create", "create"), holds("create", "write")]).toEqual([isAllowed, isAllowed]);
  expect([holds("create", "admin"), holds("admin", "create")]).toEqual([false, false]);
});

it("allows exactly what at least one grant allows", async () => {
  const path = fc
    .array(fc.constantFrom("a", "b", "ab"), { maxLength: 3 })
    .map((all) => all.join("/"));
  const right = fc.constantFrom(...PERMISSIONS.filter((name) => name !== "create"));
  const grants = fc.array(fc.tuple(path, right).map(([prefix, name]) => grant(prefix, name)));
  await fc.assert(
    fc.property(grants, path, right, (held, key, wanted) => {
      const isAllowed = held.some(
        ({ prefix, right: name }) =>
          PERMISSIONS.indexOf(name) >= PERMISSIONS.indexOf(wanted) &&
          (prefix === "" || `${key}/`.startsWith(`${prefix}/`)),
      );
      expect(new Principal(held).find(wanted, 1, key, false) !== null).toBe(isAllowed);
    }),
  );
});
