import { RpcError, Status } from "@dt/rpc";
import { expect, onTestFinished, test } from "vitest";
import { ClientCall } from "./client-call.ts";
import { CallRouter } from "./call-router.ts";
import { Links } from "../discovery/links.ts";

/** Nothing listens on port 1. */
const NOBODY = [{ host: "127.0.0.1", port: 1 }];

interface Started {
  readonly call: ClientCall;
  readonly ended: Promise<unknown>;
  readonly router: CallRouter;
}

/** Starts a call to a group without a leader. */
function started(timeoutMs: number): Started {
  const links = new Links(NOBODY, {});
  const options = { zone: undefined, lookup: undefined, refreshMs: 600_000, timeoutMs };
  const router = new CallRouter(links, options, 10, Infinity);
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

/** Fails an attempt that may have been executed, so that the call waits to retry. */
function loseResponse(call: ClientCall): void {
  call.onFail(new RpcError({ code: "DT_RPC_CLOSED", wasSent: true }));
  call.route.waiting.clear();
}

function rejection(status: Status, remoteCode: string): RpcError {
  const fault = { code: "DT_RPC_REMOTE", status, remoteCode, remoteMessage: "" } as const;
  return new RpcError({ ...fault, detail: null });
}

const UNKNOWN = { code: "DT_RAFT_OUTCOME_UNKNOWN", mayHaveExecuted: true };

test("reports an unknown outcome if the first attempt may have been executed and later ones were not", async () => {
  const { call, ended } = started(50);
  loseResponse(call);
  call.onFail(new RpcError({ code: "DT_RPC_CLOSED", wasSent: false }));
  await expect(ended).rejects.toMatchObject(UNKNOWN);
});

test.each([
  rejection(Status.flowControl, "DT_RAFT_PROPOSALS_FULL"),
  rejection(Status.denied, "DT_RAFT_NO_SPACE"),
  rejection(Status.denied, "DT_RAFT_SESSION_SEQUENCE"),
  rejection(Status.denied, "DT_RPC_DENIED"),
  new RpcError({ code: "DT_RPC_FLOW_CONTROL", waitingCalls: 1, limit: 1 }),
])("still reports an unknown outcome when a later attempt fails with $message", async (error) => {
  const { call, ended, router } = started(300);
  loseResponse(call);
  call.onFail(error);
  // A call that expired in the backlog would have the timeout as its cause.
  router.onRoom(call.route);
  await expect(ended).rejects.toMatchObject({ ...UNKNOWN, cause: error });
});

test("returns a service's rejection of a later attempt", async () => {
  const { call, ended } = started(10_000);
  loseResponse(call);
  const error = rejection(Status.invalid, "TEST_REFUSED");
  call.onFail(error);
  await expect(ended).rejects.toBe(error);
});

test("closing the client preserves an unknown outcome", async () => {
  const waiting = started(10_000);
  waiting.call.onFail(new RpcError({ code: "DT_RPC_CLOSED", wasSent: true }));
  waiting.router.close();
  await expect(waiting.ended).rejects.toMatchObject(UNKNOWN);
  const inFlight = started(10_000);
  loseResponse(inFlight.call);
  inFlight.router.close();
  inFlight.call.onFail(new RpcError({ code: "DT_RPC_CLOSED", wasSent: false }));
  await expect(inFlight.ended).rejects.toMatchObject(UNKNOWN);
});

test("a call without a timeout waits no longer for one node than other calls", () => {
  const { call } = started(Infinity);
  expect(call.mayLeave(500, false)).toBe(false);
  expect(call.mayLeave(500, true)).toBe(true);
});
