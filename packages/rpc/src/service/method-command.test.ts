import { crc32 } from "node:zlib";
import { describe, expect, test } from "vitest";
import { methodCommand, methodCommands } from "./method-command.ts";
import type { ServiceDefinition } from "./service-definition.ts";

const codec = { encode: () => ({ finish: () => new Uint8Array() }), decode: () => ({}) as never };

function service(...names: string[]): ServiceDefinition {
  const method = {
    requestType: codec,
    responseType: codec,
    requestStream: false,
    responseStream: false,
  };
  const methods = Object.fromEntries(names.map((name) => [name, { ...method, name }]));
  return { name: "S", fullName: "p.S", methods };
}

function commandsOf(...args: Parameters<typeof methodCommands>): [string, number][] {
  return Array.from(methodCommands(...args), ([key, { command }]) => [key, command]);
}

describe("the command of a method", () => {
  test("is derived only from its names, so any language can compute it", () => {
    expect(methodCommand("examples.chat.Chat", "Join")).toBe(
      32_768 + (crc32("examples.chat.Chat/Join") & 0x7fff),
    );
    expect(methodCommand("examples.chat.Chat", "Join")).toBe(48_601);
    expect(commandsOf(service("A", "B"))).toEqual([
      ["A", methodCommand("p.S", "A")],
      ["B", methodCommand("p.S", "B")],
    ]);
  });

  test("can be set explicitly", () => {
    expect(commandsOf(service("A", "B"), { A: 300 })).toEqual([
      ["A", 300],
      ["B", methodCommand("p.S", "B")],
    ]);
  });

  test("comes with an id that any language can compute", () => {
    expect(methodCommands(service("A")).get("A")?.identity?.id).toBe(949_729_462);
  });

  test("is rejected if it is explicit and collides", () => {
    expect(() => methodCommands(service("A", "B"), { A: 300, B: 300 })).toThrow(/A and B both/);
    const A = methodCommand("p.S", "B");
    expect(() => methodCommands(service("A", "B"), { A })).toThrow(/A and B both/);
  });

  test.each([15, 65_536, 1.5, "300"])("cannot be %s", (command) => {
    expect(() => methodCommands(service("A"), { A: command as number })).toThrow(/not within/);
  });

  test("can be set only for existing methods", () => {
    expect(() => methodCommands(service("A"), { Z: 300 })).toThrow(/no such method/);
  });
});
