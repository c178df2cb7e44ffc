import { execFileSync } from "node:child_process";
import { basename, dirname } from "node:path";

/**
 * Archives a staged directory. Root extracts owners and modes as they are, so neither may come from the builder.
 * @param {string} directory
 * @param {string} file
 */
export function archive(directory, file) {
  const options = { cwd: dirname(directory), env: { ...process.env, COPYFILE_DISABLE: "1" } };
  execFileSync("chmod", ["-R", "a+rX,go-w", directory]);
  execFileSync("tar", ["--owner=0", "--group=0", "-czf", file, basename(directory)], options);
}
