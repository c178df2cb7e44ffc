import { expect, test } from "vitest";
import { CommandTable } from "./command-table.ts";
import { type Handler } from "../api.ts";
import { GroupDispatcher } from "./group-dispatcher.ts";
import { Routes } from "./routes.ts";
import { Status } from "../wire/status.ts";

const COMMAND = 100;

test("finds the handler of each of thousands of groups, even after they change", () => {
  const groups = new GroupDispatcher();
  const routes = new Routes(new CommandTable(), groups);
  const handlers = new Map<number, Handler>();
  const add = (id: number): void => {
    const handler: Handler = (request) => void [id, request];
    handlers.set(id, handler);
    groups.register(id, new CommandTable().on(COMMAND, handler));
  };
  const ids = Array.from({ length: 5000 }, (_, i) => (i < 3000 ? i + 1 : 2 ** 32 - i));
  const misrouted = (): number[] =>
    ids.filter((id) => routes.find(COMMAND, id, 0) !== handlers.get(id));
  ids.forEach(add);
  for (let round = 0; round < 30; round++) {
    expect(misrouted()).toEqual([]);
  }
  ids.forEach((id) => groups.unregister(id));
  ids.slice(1).forEach(add);
  expect(misrouted()).toEqual([1]);
  expect([routes.find(COMMAND, 1, 0), routes.status]).toEqual([null, Status.groupNotFound]);
});
