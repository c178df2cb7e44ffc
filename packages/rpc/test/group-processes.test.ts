import { fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";

const CHILD = fileURLToPath(new URL("churning-child.js", import.meta.url));
const NAMES = ["a", "b", "c"];
/** Each process sends each other one 100 messages to each of 10 groups, and 100 with the short header. */
const MESSAGES = NAMES.length * (NAMES.length - 1) * 11 * 100;

test("three processes call each other's changing groups, and nothing is lost, duplicated or misrouted", async () => {
  const children = NAMES.map((name) => fork(CHILD, [name]));
  onTestFinished(() => children.forEach((child) => child.kill("SIGKILL")));
  const next = <T>(): Promise<T[]> =>
    Promise.all(children.map(async (child) => ((await once(child, "message")) as [T])[0]));
  const ports = await next<number>();
  const ended = next<number>();
  children.forEach((child, i) => {
    const others = NAMES.map((name, j) => [name, ports[j]]).filter((_, j) => j !== i);
    child.send(Object.fromEntries(others) as Record<string, number>);
  });
  const rejected = await ended;
  const reports = next<string[]>();
  children.forEach((child) => child.send("report"));
  const handled = (await reports).flat();
  expect(handled).toHaveLength(MESSAGES);
  expect(new Set(handled).size).toBe(MESSAGES);
  // Each message was handled by the group that it was sent to.
  expect(handled.filter((line) => !isAtHome(line))).toEqual([]);
  // Some messages arrived while their group was removed.
  expect(Math.max(...rejected)).toBeGreaterThan(0);
});

/** In "a/17 a/17 from b, 5", the first part is the group that handled the message, and the second is its target. */
function isAtHome(line: string): boolean {
  const [by, to] = line.split(" ");
  return by === to;
}
