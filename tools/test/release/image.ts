// Replays deploy/Dockerfile without a container engine. Each stage is a directory, and this machine stands in for the base image.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, globSync, mkdirSync, readFileSync } from "node:fs";
import { userInfo } from "node:os";
import { join, matchesGlob, relative } from "node:path";
import { root, userEnv } from "../user-machine.kit.ts";

export interface Stage {
  readonly directory: string;
  workdir: string;
  /** The ENTRYPOINT, followed by the CMD. */
  readonly command: string[];
}

/** Prefixes the absolute paths in a command or a configuration with a directory. */
export function rooted(directory: string, text: string): string {
  return text.replaceAll(/(?<=^|[\s="'])\//gu, `${directory}/`);
}

/** Returns the stages by name. The unnamed one is `image`. */
export function buildImage(scratch: string): ReadonlyMap<string, Stage> {
  const stages = new Map<string, Stage>();
  let stage: Stage | undefined;
  for (const line of linesOf("deploy/Dockerfile")) {
    const [instruction, ...args] = line.split(/ +/u);
    if (instruction === "FROM") {
      const name = args[2] ?? "image";
      stage = { directory: join(scratch, name), workdir: join(scratch, name), command: [] };
      stages.set(name, stage);
    }
    assert.ok(stage, `${line} precedes FROM`);
    mkdirSync(stage.workdir, { recursive: true });
    switch (instruction) {
      case "WORKDIR":
        stage.workdir = join(stage.directory, ...args);
        break;
      case "COPY":
        copy(stage, args, stages);
        break;
      case "RUN":
        run(stage, args.join(" "));
        break;
      case "ENTRYPOINT":
      case "CMD":
        stage.command.push(...(JSON.parse(args.join(" ")) as string[]));
        break;
      default:
        assert.match(line, /^(?:FROM|USER|VOLUME|EXPOSE) /u, `cannot replay ${line}`);
    }
  }
  return stages;
}

function copy(stage: Stage, args: readonly string[], stages: ReadonlyMap<string, Stage>): void {
  const [pattern = "", target = ""] = args.slice(-2);
  const from = stages.get(args[0]?.replace("--from=", "") ?? "");
  const [source, ...others] = globSync(join(from?.directory ?? root, pattern));
  assert.ok(source !== undefined && others.length === 0, `${pattern} must match one path`);
  const ignored = from === undefined ? linesOf("deploy/Dockerfile.dockerignore") : [];
  cpSync(source, join(target.startsWith("/") ? stage.directory : stage.workdir, target), {
    recursive: true,
    filter: (path) => !ignored.some((glob) => matchesGlob(relative(root, path), glob)),
  });
}

function run({ directory, workdir }: Stage, command: string): void {
  // The shell expands the variable, so that a space in the directory cannot split a path.
  const script = rooted('"$STAGE"', command)
    .replace("--owner=node", `--owner=${userInfo().uid}`)
    .replace("--global", '--global --prefix "$STAGE"/usr/local');
  execFileSync("sh", ["-uc", script], {
    cwd: workdir,
    env: { ...userEnv, STAGE: directory },
    timeout: 900_000,
  });
}

function linesOf(file: string): string[] {
  const lines = readFileSync(join(root, file), "utf8").replaceAll("\\\n", "").split("\n");
  return lines.filter((line) => line !== "" && !line.startsWith("#"));
}
