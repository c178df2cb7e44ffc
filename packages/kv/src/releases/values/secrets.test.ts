import { expect, test } from "vitest";
import { isSecret } from "./secrets.ts";

test.for([
  ["api/secret-key", "api.secretKey", "API_SECRETKEY", "API_SECRET_KEY", "api/secret_key"],
  ["users/@0/password", "users[0].password", "USERS_0_PASSWORD", "users/0/password"],
  ["tokens/a%2Fb", "tokens[a%2Fb]", "Tokens.a%2Fb"],
])("every spelling of %s masks the others", (spellings) => {
  for (const marked of spellings) {
    expect(spellings.filter((key) => !isSecret(key, [marked]))).toEqual([]);
  }
});

test("a mark covers the keys below it, and no other key with that prefix", () => {
  const below = ["db/url", "db.url", "db[0]", "DB_URL"];
  const others = ["dbs", "db-url", "db_url", "dbUrl", "web/db", "d"];
  expect([...below, ...others].filter((key) => isSecret(key, ["db"]))).toEqual(below);
});

test("a mark in one item of a list applies to all its items", () => {
  const covered = ["tok", "tok/@2", "tok[7]", "TOK_3", "users/@5/password", "users[1].password"];
  const others = ["tok2", "users/@0/name", "ports/443"];
  const marks = ["tok/@0", "users[0].password", "ports/80"];
  expect([...covered, ...others].filter((key) => isSecret(key, marks))).toEqual(covered);
});
