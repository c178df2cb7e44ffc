import { globSync, readFileSync } from "node:fs";
import { Session } from "node:inspector/promises";
import { fileURLToPath } from "node:url";

/** The start of a line that is not a comment, an import, a re-export or only punctuation. */
const CODE = /^ *(?![ /*]|import |export [{*])(?=.*\w)/gmu;

/** Returns a function that reports the lines of a package's build that ran since its last call. Generated code does not count. */
export async function startCoverage(
  folder: string,
): Promise<() => Promise<Record<string, number[]>>> {
  const root = new URL(`../../../../../${folder}/dist/src/`, import.meta.url);
  const files = globSync("**/*.js", { cwd: fileURLToPath(root) })
    .filter((file) => !/^gen\/|\.(test|kit)\./u.test(file))
    .map((file) => {
      const url = new URL(file, root);
      const source = readFileSync(url, "utf8");
      // The compiler's helpers precede the imports.
      const first = source.search(/^import /mu);
      const starts = Array.from(source.matchAll(CODE), (match) => match.index + match[0].length);
      return { file, url: url.href, starts: starts.filter((start) => start > first) };
    });
  const session = new Session();
  session.connect();
  await session.post("Profiler.enable");
  await session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });
  return async () => {
    const { result } = await session.post("Profiler.takePreciseCoverage");
    return Object.fromEntries(
      files.map(({ file, url, starts }) => {
        // An inner range follows the ranges that contain it.
        const ranges =
          result.find((script) => script.url === url)?.functions.flatMap((each) => each.ranges) ??
          [];
        return [
          file,
          starts.map((at) =>
            Math.sign(
              ranges.findLast((range) => range.startOffset <= at && at < range.endOffset)?.count ??
                0,
            ),
          ),
        ];
      }),
    );
  };
}
