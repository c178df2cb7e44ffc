import { readFileSync } from "node:fs";
import { PassThrough, Readable } from "node:stream";
import type { Command } from "commander";
import { describe, expect, it } from "vitest";
import { CliContext } from "../src/cli-context.ts";
import { CliExit } from "../src/exit-code.ts";
import { createProgram } from "../src/program.ts";

const README = readFileSync(new URL("../../README.md", import.meta.url), "utf8");
const PAGE = readFileSync(new URL("../../../../docs/reference/cli.md", import.meta.url), "utf8");
const SOURCE = readFileSync(new URL("../../src/cli-error.ts", import.meta.url), "utf8");

function firstCells(heading: string): string[] {
  const section = PAGE.split(`## ${heading}\n`)[1]?.split("\n## ")[0] ?? "";
  return section
    .split("\n")
    .filter((line, index, lines) => line.startsWith("| ") && !lines[index + 1]?.startsWith("|---"))
    .map((line) => (line.split("|")[1] ?? "").trim().replaceAll("`", ""));
}

async function program(): Promise<Command> {
  const stdin = Readable.from([]);
  const [stdout, stderr] = [new PassThrough(), new PassThrough()];
  return createProgram([], new CliContext({ env: {}, cwd: "/", stdin, stdout, stderr }));
}

/** Returns the names of the commands without subcommands, such as `kv put`. */
function leaves(command: Command, name: string): string[] {
  const children = command.commands.filter((child) => child.name() !== "help");
  return children.length === 0
    ? [name]
    : children.flatMap((child) => leaves(child, `${name} ${child.name()}`));
}

describe("the command line reference", () => {
  it("lists every command", async () => {
    const listed = firstCells("Commands").map((cell) =>
      cell
        .split(" ")
        .filter((word) => /^[a-z]+(?:-[a-z]+)*$/u.test(word))
        .join(" "),
    );
    const commands = leaves(await program(), "dt").map((name) =>
      name.replace(/bench .*/u, "bench"),
    );
    expect(listed.toSorted()).toEqual([...new Set(commands)].toSorted());
  });

  it("names the only kv and config commands without JSON output", async () => {
    const text =
      "all `dt kv` and `dt config` commands except `dt kv lock`, `dt config export` and `dt config exec`";
    expect(PAGE).toContain(text);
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
    for (const [, line = ""] of README.matchAll(/^npx dt ([^#\n]*)/gmu)) {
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

  it("names every mandatory option", async () => {
    const dt = await program();
    for (const [row, words = ""] of PAGE.matchAll(/^\| `dt ([a-z -]+).*$/gmu)) {
      const command = words.split(" ").reduce((at, word) => find(at, word) ?? at, dt);
      const needed = command.options.filter(({ mandatory }) => mandatory);
      expect(needed.filter(({ long }) => !row.includes(String(long)))).toEqual([]);
    }
  });

  it("lists every exit code", () => {
    expect(firstCells("Exit codes")).toEqual(Object.values(CliExit).map(String));
  });

  it("lists every error code", () => {
    const codes = [...SOURCE.matchAll(/code: "(DT_CLI_[A-Z_]+)"/gu)].map(([, code]) => code);
    expect(firstCells("Errors")).toEqual([...new Set(codes)]);
  });
});

function find(command: Command, name: string | undefined): Command | undefined {
  return command.commands.find((child) => child.name() === name);
}
