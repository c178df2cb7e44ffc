import { expect, test } from "vitest";
import type { SessionKey } from "../../transport/handlers/session-commands.ts";
import { GroupSessions } from "./group-sessions.ts";

interface Opening {
  readonly resolve: (key: SessionKey) => void;
  readonly reject: (error: Error) => void;
}

function started(): { readonly sessions: GroupSessions; readonly openings: Opening[] } {
  const openings: Opening[] = [];
  const sessions = new GroupSessions(
    () => new Promise((resolve, reject) => openings.push({ resolve, reject })),
  );
  return { sessions, openings };
}

test("a session that two calls report as expired is replaced once", async () => {
  const { sessions, openings } = started();
  const waiting = [sessions.begin(), sessions.begin()];
  openings[0]!.resolve({ session: 7, secret: 70n });
  const calls = await Promise.all(waiting);
  calls.forEach(({ id }) => sessions.forget(id));
  await Promise.resolve();
  const next = sessions.begin();
  openings[1]!.resolve({ session: 8, secret: 80n });
  expect((await next).session.id).toBe(8);
  expect(sessions.beginNow()?.session.id).toBe(8);
  expect(openings).toHaveLength(2);
});

test("a late expiry report causes no unhandled rejection when opening the next session fails", async () => {
  const unheard: unknown[] = [];
  const note = (reason: unknown): void => void unheard.push(reason);
  process.on("unhandledRejection", note);
  try {
    const { sessions, openings } = started();
    const waiting = [sessions.begin(), sessions.begin()];
    openings[0]!.resolve({ session: 7, secret: 70n });
    const calls = await Promise.all(waiting);
    sessions.forget(calls[0]!.id);
    await Promise.resolve();
    const next = sessions.begin();
    sessions.forget(calls[1]!.id);
    openings[1]!.reject(new Error("no leader"));
    await expect(next).rejects.toThrow("no leader");
    await new Promise((resolve) => setImmediate(resolve));
    expect(unheard).toEqual([]);
  } finally {
    process.off("unhandledRejection", note);
  }
});
