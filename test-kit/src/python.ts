import { execFile, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { promisify } from "node:util";

const run = promisify(execFile);

/** The first Python on the PATH may be a virtual environment without the system's packages. */
const PYTHONS = ["python3", "/usr/bin/python3"];

/** Returns a Python that has the module, or null. */
export async function findPython(module: string): Promise<string | null> {
  for (const python of PYTHONS) {
    const isThere = await run(python, ["-c", `import ${module}`]).then(
      () => true,
      () => false,
    );
    if (isThere) {
      return python;
    }
  }
  return null;
}

/** Runs a program, which waits after each line until `onLine` has completed. Rejects with its stderr if it fails. */
export async function runPython(
  python: string,
  program: string,
  args: readonly string[],
  onLine: (line: string) => Promise<void> = async () => {},
): Promise<void> {
  const child = spawn(python, ["-W", "ignore", "-u", "-c", program, ...args]);
  const ended = new Promise<number | null>((resolve) => {
    child.once("close", resolve);
  });
  let errors = "";
  child.stderr.on("data", (chunk: Buffer) => (errors += String(chunk)));
  for await (const line of createInterface(child.stdout)) {
    await onLine(line);
    child.stdin.write("\n");
  }
  const code = await ended;
  if (code !== 0) {
    throw new Error(`${python} exited with ${code}: ${errors}`);
  }
}
