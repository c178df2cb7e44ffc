import { randomInt } from "node:crypto";
import { PowerLossFailure, runPowerLoss } from "@dt/raft-log-file/testing/internal";
import { Presets, SingleBar } from "cli-progress";
import { fail, Workload } from "../harness/workload.ts";

interface PowerLossFlags {
  readonly rounds: number;
  readonly seed: number;
}

/** Simulates power losses on a disk below the real logs and snapshots, in this process. */
export function powerLossCommand(): Workload {
  return new Workload(
    "power-loss",
    "simulate repeated power losses below the real logs and verify the acknowledged writes",
  )
    .count("--rounds <n>", "number of power cuts", 10_000)
    .natural("--seed <n>", "seed for reproducing a run; 0 picks a new one")
    .action(async ({ rounds, seed: wanted }: PowerLossFlags) => {
      const seed = wanted === 0 ? randomInt(1, 1_000_000) : wanted;
      const bar = new SingleBar(
        {
          stream: process.stderr,
          format: "power cuts {bar} {percentage}% {value}/{total}, {duration_formatted}",
          hideCursor: true,
          noTTYOutput: false,
        },
        Presets.shades_classic,
      );
      bar.start(rounds, 0);
      const startMs = performance.now();
      try {
        const report = await runPowerLoss({ rounds, seed, onRound: (round) => bar.update(round) });
        bar.stop();
        const seconds = (performance.now() - startMs) / 1000;
        process.stdout.write(
          `seed ${seed}: ${rounds} power cuts (${report.duringRecovery} during a recovery) in ${seconds.toFixed(1)} s, ` +
            `${report.acknowledged} writes and ${report.finishedSnapshots} snapshots acknowledged, ` +
            `${report.sharedFlushes} flushes by shared syncs, none lost\n`,
        );
      } catch (error) {
        bar.stop();
        if (!(error instanceof PowerLossFailure)) {
          throw error;
        }
        fail([
          error.message,
          `to reproduce: dt bench power-loss --seed ${seed} --rounds ${error.round}`,
        ]);
      }
    });
}
