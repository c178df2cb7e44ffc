import { expect, it } from "vitest";
import { identitySet } from "./identity-set.ts";

it("matches users and certificates by their normalized login names", () => {
  const set = identitySet(["scram:\uff41lice", "mtls:Doe\\, John", "mtls:a\\0Ab", "token:\uff43i"]);
  expect(set.has("scram:alice")).toBe(true);
  expect(set.has("mtls:Doe, John")).toBe(true);
  expect(set.has("mtls:a\nb")).toBe(true);
  expect(set.has("mtls:ab")).toBe(false);
  expect(set.has("token:ci")).toBe(false);
});
