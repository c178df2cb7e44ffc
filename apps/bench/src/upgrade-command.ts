import { Command } from "commander";
import {
  EXIT_MISSING,
  fail,
  outputOption,
  positive,
  print,
  valueBytes,
} from "./command-options.ts";
import { defaultDirectory } from "./kv-target.ts";
import { BuildError, buildOther } from "./other-build.ts";
import type { OutputFormat } from "./report.ts";
import { runUpgrade } from "./upgrade-bench.ts";

interface UpgradeFlags {
  readonly from: string;
  readonly nodes: number;
  readonly keys: number;
  readonly groups: number;
  readonly inFlight: number;
  readonly valueSize: number;
  readonly dir: string;
  readonly output: OutputFormat;
}

export function upgradeCommand(): Command {
  return new Command("upgrade")
    .description("upgrade a cluster of another commit to this build, node by node, under load")
    .requiredOption("--from <commit>", "the commit that it begins with; it is built first")
    .option("--nodes <n>", "server processes", positive, 3)
    .option("--keys <n>", "different keys", positive, 20_000)
    .option("--groups <n>", "groups that share the load; bdf1e77 has only one", positive, 1)
    .option("--in-flight <n>", "writes under way", positive, 200)
    .option("--value-size <bytes>", "bytes of a value", valueBytes, 256)
    .option("--dir <path>", "where to keep the data; on a real disk", defaultDirectory())
    .addOption(outputOption())
    .action(async (options: UpgradeFlags) => {
      const onProgress = (line: string): void => void process.stderr.write(`${line}\n`);
      try {
        const { program } = await buildOther(options.from, onProgress);
        const directory = options.dir;
        const { report, problems } = await runUpgrade({
          ...options,
          directory,
          from: program,
          onProgress,
        });
        print(report, options.output);
        fail(problems);
      } catch (error) {
        if (!(error instanceof BuildError)) {
          throw error;
        }
        process.stderr.write(`${error.message}\n`);
        process.exitCode = EXIT_MISSING;
      }
    });
}
