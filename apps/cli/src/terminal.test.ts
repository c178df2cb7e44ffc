import { Writable } from "node:stream";
import { ignore } from "@dt/codec/internal";
import { expect, it } from "vitest";
import { print } from "./terminal.ts";

it.for([
  ["ENOSPC", "DT_CLI_OUTPUT"],
  ["EPIPE", "EPIPE"],
])("reports %s of the output as %s", async ([code, expected]) => {
  const failure = Object.assign(new Error("write failed"), { code });
  const stream = new Writable({ write: (_chunk, _encoding, done) => done(failure) });
  await expect(print(stream.on("error", ignore), "text")).rejects.toMatchObject({ code: expected });
});
