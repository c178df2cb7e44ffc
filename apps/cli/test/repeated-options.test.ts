import { PassThrough } from "node:stream";
import type { Command, Option } from "commander";
import { expect, it } from "vitest";
import { CliContext } from "../src/cli-context.ts";
import { CliExit } from "../src/exit-code.ts";
import { createProgram } from "../src/program.ts";
import { isRepeatable } from "../src/repeated-options.ts";
import { dt } from "./run-dt.kit.ts";

/** Two different values for each repeatable option are among these. */
const SAMPLES = [
  ["1", "2"],
  ["1=a:1", "2=b:2"],
];

function allOptions(command: Command): [Command, Option][] {
  return [
    ...command.options.map((option): [Command, Option] => [command, option]),
    ...command.commands.flatMap(allOptions),
  ];
}

const stream = new PassThrough().resume();
const terminal = { env: {}, cwd: "/nowhere", stdin: stream, stdout: stream, stderr: stream };
const program = await createProgram([], new CliContext(terminal));
const options = allOptions(program).filter(([, { long }]) => long !== "--version");

it("rejects the second use of every option that does not collect its values", () => {
  for (const [command, option] of options.filter(([, each]) => !isRepeatable(each))) {
    const { flags, description, parseArg, long = "" } = option;
    expect(`${flags} ${description}`).not.toMatch(/repeatable|repeat for each/u);
    // Any value must be valid here.
    option.argParser((text) => text);
    const use = option.required || option.optional ? [long, "1"] : [long];
    expect(() => command.parseOptions([...use, ...use])).toThrow(
      /may be given only once|cannot be used with/u,
    );
    Object.assign(option, { parseArg });
  }
});

it("keeps both values of every other option, and says so in its help", () => {
  for (const [command, option] of options.filter(([, each]) => isRepeatable(each))) {
    const { argChoices, description, flags, long = "", variadic } = option;
    const isKept = (argChoices ? [argChoices.slice(0, 2)] : SAMPLES).some((values) => {
      command.setOptionValue(option.attributeName(), option.defaultValue);
      try {
        command.parseOptions(values.flatMap((value) => [long, value]));
      } catch {
        return false;
      }
      return Object.keys(command.getOptionValue(option.attributeName()) as object).length === 2;
    });
    expect([flags, isKept, variadic || /repeat/u.test(description)]).toEqual([flags, true, true]);
  }
});

it.for([
  ["kv get a -o json --output raw", "'-o, --output <format>' may be given only once"],
  ["config exec web --cache a --no-cache", "cannot be used with option '--cache <file>'"],
  ["config canary web --label zone=eu --label zone=us", "zone is given more than once"],
])("rejects dt %s", async ([line = "", message = ""]) => {
  expect(await dt(line.split(" "))).toMatchObject({
    code: CliExit.usage,
    stderr: expect.stringContaining(message),
  });
});
