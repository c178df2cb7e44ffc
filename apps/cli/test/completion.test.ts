import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { findProgram, needs, needsPrograms } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { dt } from "./run-dt.kit.ts";
import { NEEDS_TERMINAL, typeInto } from "./terminal.kit.ts";

const SHELLS = ["bash", "zsh", "fish"] as const;

const directory = scratchDirectory(afterAll);

beforeAll(async () => {
  writeFileSync(join(directory, "tree of ours.yaml"), "");
  for (const shell of SHELLS) {
    writeFileSync(scriptOf(shell), (await dt(["completion", shell])).stdout);
  }
});

function scriptOf(shell: string): string {
  return join(directory, `dt.${shell}`);
}

const LINES: readonly (readonly [line: string, replies: readonly string[]])[] = [
  ["dt kv ge", ["get"]],
  ["dt cluster re", ["recover", "remove", "remove-group", "renew-witnesses", "replace"]],
  ["dt kv export --fo", ["--format"]],
  ["dt kv export --format ", ["json", "yaml"]],
  ["dt kv put kv --exa", ["--exactly-once"]],
  ["dt kv import tree", ["tree of ours.yaml"]],
  ["dt kv import --prefix ", []],
];

describe("completion in bash", needsPrograms("bash"), () => {
  it.each(LINES)("completes %j", (line, replies) => {
    const words = line.split(" ");
    const setUp = `source "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _dt; printf '%s\\n' "\${COMPREPLY[@]}"`;
    const out = execFileSync("bash", ["-c", setUp, scriptOf("bash"), ...words], { cwd: directory });
    const found = out
      .toString()
      .split("\n")
      .filter((each) => each !== "");
    expect(found.toSorted()).toEqual(replies);
  });
});

describe("completion in fish", needsPrograms("fish"), () => {
  it.each(LINES)("completes %j", (line, replies) => {
    const setUp = `source ${scriptOf("fish")}; complete -C '${line}'`;
    const out = execFileSync("fish", ["--no-config", "-c", setUp], { cwd: directory });
    const found = out
      .toString()
      .split("\n")
      .flatMap((each) => (each === "" ? [] : [each.split("\t")[0] ?? ""]));
    expect(found.toSorted()).toEqual(replies);
  });
});

describe(
  "completion in zsh",
  needs(
    "zsh, and the script program of Linux",
    findProgram("zsh") !== null && !NEEDS_TERMINAL.skip,
  ),
  () => {
    it("completes commands, options and their values", async () => {
      const load = `autoload -Uz compinit; compinit -u -D; source ${scriptOf("zsh")}; PS1='REA''DY>'; dt() { echo "GOT($*)"; }\r`;
      const seen = await typeInto(
        ["zsh", "-f", "-i"],
        [
          ["", load],
          ["READY>", "dt kv ge\tx --out\tj\t\r"],
          ["GOT", "exit\r"],
        ],
      );
      expect(seen).toContain("GOT(kv get x --output json)");
    });
  },
);
