import type { IncomingMessage } from "node:http";
import { expect, test } from "vitest";
import { Sessions } from "./sessions.ts";

const MINUTE = 60_000;
const alice = { kind: "scram", name: "alice" } as const;

function withCookie(id: string, more: object = {}): IncomingMessage {
  const headers = { ...more, cookie: `other=1; dt-session-80=${id}; dt-session-81=x` };
  return { headers, socket: { localPort: 80 } } as unknown as IncomingMessage;
}

test("a session expires after 30 idle minutes, and after 12 hours at the latest", () => {
  let nowMs = 0;
  const sessions = new Sessions(() => nowMs);
  const left = withCookie(sessions.begin(alice).id);
  const used = withCookie(sessions.begin(alice).id);
  for (; nowMs < 12 * 60 * MINUTE; nowMs += 20 * MINUTE) {
    expect(sessions.find(used)?.identity).toBe(alice);
  }
  expect([sessions.find(used), sessions.find(left)]).toEqual([null, null]);
});

test("background requests of an idle page do not extend its session", () => {
  let nowMs = 0;
  const sessions = new Sessions(() => nowMs);
  const { id } = sessions.begin(alice);
  const polls = withCookie(id, { "dt-console": "idle" });
  const follows = withCookie(id, { accept: "text/event-stream" });
  for (; nowMs < 30 * MINUTE; nowMs += 10 * MINUTE) {
    expect([sessions.find(polls)?.id, sessions.find(follows)?.id]).toEqual([id, id]);
  }
  expect(sessions.find(polls)).toBeNull();
});

test("a session ends at logout, and all sessions end when users are reloaded", () => {
  const sessions = new Sessions();
  const [first, second] = [sessions.begin(alice), sessions.begin(alice)];
  expect(first.token).not.toBe(second.token);
  sessions.end(first);
  expect(sessions.find(withCookie(first.id))).toBeNull();
  expect(sessions.find(withCookie(second.id))).toBe(second);
  sessions.endAll();
  expect(sessions.find(withCookie(second.id))).toBeNull();
});
