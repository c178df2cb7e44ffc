import { readFileSync } from "node:fs";
import { PassThrough, Readable } from "node:stream";
import type { Command } from "commander";
import { describe, expect, it } from "vitest";
import { CliContext } from "../src/cli-context.ts";
import { createProgram } from "../src/program.ts";

const README = readFileSync(new URL("../../README.md", import.meta.url), "utf8");

async function program(): Promise<Command> {
  const stdin = Readable.from([]);
  const [stdout, stderr] = [new PassThrough(), new PassThrough()];
  return createProgram([], new CliContext({ env: {}, cwd: "/", stdin, stdout, stderr }));
}

describe("the command line reference", () => {
  it("has JSON output for all but three kv and config commands", async () => {
    const groups = (await program()).commands.filter((each) =>
      ["kv", "config"].includes(each.name()),
    );
    const others = groups
      .flatMap(({ commands }) => commands)
      .filter(({ options }) => {
        const output = options.find(({ long }) => long === "--output");
        return output?.short !== "-o" || output.argChoices?.includes("json") !== true;
      });
    // `lock` and `exec` pass their command's output through, and `export` has `--format`.
    expect(others.map((command) => command.name())).toEqual(["lock", "export", "exec"]);
  });

  it("has a README whose examples parse", async () => {
    const dt = await program();
    for (const [, line = ""] of README.matchAll(/^dt ([^#\n]*)/gmu)) {
      const words = line.trim().split(" ");
      let command = dt;
      for (
        let child = find(command, words[0]);
        child !== undefined;
        child = find(command, words[0])
      ) {
        command = child;
        words.shift();
      }
      const { unknown, operands } = command.parseOptions(words);
      expect({ line, unknown }).toEqual({ line, unknown: [] });
      const required = command.registeredArguments.filter((argument) => argument.required);
      expect(operands.length).toBeGreaterThanOrEqual(required.length);
    }
  });
});

function find(command: Command, name: string | undefined): Command | undefined {
  return command.commands.find((child) => child.name() === name);
}
