import { RpcError, Status } from "@dt/rpc";
import { expect, onTestFinished, test } from "vitest";
import { ClientCall } from "./client-call.ts";
import { CallRouter } from "./call-router.ts";
import { Links } from "../discovery/links.ts";

/** Port 1 answers nobody. */
const NOBODY = [{ host: "127.0.0.1", port: 1 }];

interface Started {
  readonly call: ClientCall;
  readonly ended: Promise<unknown>;
  readonly router: CallRouter;
}

/** A call that is in flight; nobody leads. */
function started(timeoutMs: number): Started {
  const links = new Links(NOBODY, {});
  const nodes = {
    onStatus: () => {},
    onSilent: () => {},
    onSearch: () => {},
    membersOf: () => null,
    locate: () => Promise.resolve([]),
  };
  const router = new CallRouter(links, nodes, 10);
  onTestFinished(async () => {
    router.close();
    await links.close();
  });
  let call: ClientCall | undefined;
  const ended = new Promise((resolve) => {
    call = new ClientCall(
      router,
      router.routeOf(1),
      256,
      () => {},
      null,
      () => null,
      timeoutMs,
      performance.now() + timeoutMs,
      { idempotent: true },
      resolve,
    );
  });
  return { call: call as ClientCall, ended, router };
}

/** An attempt that may have been executed ends, and the call waits for the next one. */
function loseAnswer(call: ClientCall): void {
  call.onFail(new RpcError({ code: "DT_RPC_CLOSED", wasSent: true }));
  call.route.waiting.clear();
}

function rejection(status: Status, remoteCode: string): RpcError {
  const fault = { code: "DT_RPC_REMOTE", status, remoteCode, remoteMessage: "" } as const;
  return new RpcError({ ...fault, detail: null });
}

const UNKNOWN = { code: "DT_RAFT_OUTCOME_UNKNOWN", mayHaveExecuted: true };

test("a call whose first attempt may have been executed says so, whatever became of later ones", async () => {
  const { call, ended } = started(50);
  loseAnswer(call);
  call.onFail(new RpcError({ code: "DT_RPC_CLOSED", wasSent: false }));
  await expect(ended).rejects.toMatchObject(UNKNOWN);
});

test.each([
  rejection(Status.flowControl, "DT_RAFT_PROPOSALS_FULL"),
  rejection(Status.denied, "DT_RAFT_NO_SPACE"),
  rejection(Status.denied, "DT_RAFT_SESSION_SEQUENCE"),
  rejection(Status.denied, "DT_RPC_DENIED"),
  new RpcError({ code: "DT_RPC_FLOW_CONTROL", waitingCalls: 1, limit: 1 }),
])("nor is it taken for unexecuted when a later attempt gets $message", async (error) => {
  const { call, ended } = started(300);
  loseAnswer(call);
  call.onFail(error);
  await expect(ended).rejects.toMatchObject({ ...UNKNOWN, cause: error });
});

test("the answer of a service to a later attempt is the answer", async () => {
  const { call, ended } = started(10_000);
  loseAnswer(call);
  const error = rejection(Status.invalid, "TEST_REFUSED");
  call.onFail(error);
  await expect(ended).rejects.toBe(error);
});

test("closing the client does not turn what may have been executed into what was not", async () => {
  const waiting = started(10_000);
  waiting.call.onFail(new RpcError({ code: "DT_RPC_CLOSED", wasSent: true }));
  waiting.router.close();
  await expect(waiting.ended).rejects.toMatchObject(UNKNOWN);
  const underWay = started(10_000);
  loseAnswer(underWay.call);
  underWay.router.close();
  underWay.call.onFail(new RpcError({ code: "DT_RPC_CLOSED", wasSent: false }));
  await expect(underWay.ended).rejects.toMatchObject(UNKNOWN);
});

test("a node has no more time for a call without an end than for others", () => {
  const { call } = started(Infinity);
  call.startedMs = 1000;
  call.mayMove = true;
  expect(call.isImpatient(1500)).toBe(false);
  expect(call.isImpatient(5000)).toBe(true);
});
