import { Readable, Writable } from "node:stream";
import { main } from "@dt/cli";
import type { SimProcess } from "../runtime/sim-process.ts";

export interface CommandResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** With DT_DEBUG, a command prints the class of its error. dt's own classes all have a code. */
const UNCODED = /^(Type|Range|Reference|Syntax|Assertion)?Error\b.*\n.*/mu;

/** Runs the `dt` command as a process. */
export async function runCommand(
  process: SimProcess,
  argv: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<CommandResult> {
  const { world } = process;
  const output = { stdout: "", stderr: "" };
  const capture = (name: keyof typeof output): Writable =>
    new Writable({
      write(chunk: Buffer, _encoding, done): void {
        output[name] += chunk.toString();
        world.log(chunk.toString().replaceAll(/^ +at .*\n/gmu, ""));
        done();
      },
    });
  const streams = {
    stdin: Readable.from([]),
    stdout: capture("stdout"),
    stderr: capture("stderr"),
  };
  world.tell(
    `${process.host.name}$ dt ${argv.map((each) => (/^\S+$/u.test(each) ? each : `"${each}"`)).join(" ")}`,
  );
  void process.run(async () =>
    process.exit(await main(argv, { ...streams, cwd: "/", env: { ...env, DT_DEBUG: "1" } })),
  );
  const code = await process.exited;
  if (code !== 0) {
    world.tell(`  exit ${code} ${reasonOf(output)}`);
    world.fail("uncoded", ...(UNCODED.exec(output.stderr)?.slice(0, 1) ?? []));
  }
  return { code, ...output };
}

export function reasonOf({ stdout, stderr }: Omit<CommandResult, "code">): string {
  return (
    stderr
      .match(/(?<=^dt: ).*/gmu)
      ?.at(-1)
      ?.slice(0, 300) ??
    /(?<="reason": ").*(?=")/u.exec(stdout)?.[0] ??
    ""
  );
}
