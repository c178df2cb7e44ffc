import { expect, test } from "vitest";
import { DIRECTORY_KINDS, EntryKind, KvCommand } from "../command/numbers.ts";
import { KvStateMachine } from "../state-machine.ts";
import { writeOf } from "./write-commands.ts";

test.each(Object.entries(EntryKind))("the descriptor of %s has its numbers", (name, kind) => {
  expect(writeOf(kind)).toMatchObject({ kind, command: KvCommand[name as keyof typeof EntryKind] });
  expect(writeOf(DIRECTORY_KINDS + kind)).toBe(writeOf(kind));
});

test("the released feature levels accept only the released entry kinds", () => {
  const accepted = (machine: KvStateMachine, level: number): string =>
    Array.from({ length: 256 }, (_, kind) => kind)
      .filter((kind) => machine.accepts(kind, level))
      .join(" ");
  expect(accepted(new KvStateMachine(), 0)).toBe("1 2 3 4 5");
  expect(accepted(KvStateMachine.flat(), 0)).toBe("");
  for (const level of [1, 4]) {
    expect(accepted(new KvStateMachine(), level)).toBe(
      "1 2 3 4 5 6 7 8 9 17 18 19 20 21 22 23 24 25",
    );
    expect(accepted(KvStateMachine.flat(), level)).toBe("6 7 8 9 22 23 24 25");
  }
});
