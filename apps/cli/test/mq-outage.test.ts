import { freePorts } from "@dt/raft/testing/internal";
import { expect, it } from "vitest";
import { CliExit } from "../src/exit-code.ts";
import { dt, DtProcess } from "./run-dt.kit.ts";

const [port] = await freePorts(1);
const NO_CLUSTER = ["--endpoints", `127.0.0.1:${port}`, "--timeout", "200"];

it("a group member reports that the cluster is unavailable and retries until it is stopped", async () => {
  const member = new DtProcess(["mq", "consume", "orders", "--group", "billing", ...NO_CLUSTER]);
  await expect.poll(() => member.stderr).toMatch(/^(DT_RAFT_NO_LEADER.*; retrying\n){2}/u);
  member.kill("SIGINT");
  expect(await member.exit).toBe(CliExit.ok);
});

it("a worker fails if the cluster is unavailable at its start", async () => {
  const { code } = await dt(["mq", "work", "orders", "--queue", "mail", ...NO_CLUSTER]);
  expect(code).toBe(CliExit.unavailable);
});
