import { execFileSync } from "node:child_process";
import { readFileSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { ExitCode } from "@dt/cluster";
import { freePorts } from "@dt/raft/testing/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, it } from "vitest";
import { ServerProcess, writeConfig } from "./server-process.ts";
import { mountSmallDisk } from "./small-disk.ts";

it("a node without free inodes exits with a code after which systemd restarts it", async (test) => {
  const disk = mountSmallDisk("tmpfs", 256 << 20);
  if (disk === null) {
    test.skip("needs permission to mount a file system");
    return;
  }
  const [port = 0] = await freePorts(1);
  const file = writeConfig(scratchDirectory(), port, { dataDir: join(disk, "data") });
  const leaveInodes = (count: number): void => {
    const { files, ffree } = statfsSync(disk);
    execFileSync("mount", ["-o", `remount,nr_inodes=${files - ffree + count}`, disk]);
  };
  // The first start creates the directory, and the second finds data.
  for (let start = 0; start < 2; start++) {
    leaveInodes(0);
    expect(await new ServerProcess(["--config", file]).exit).toBe(ExitCode.resources);
    leaveInodes(1000);
    const server = new ServerProcess(["--config", file]);
    await server.untilLogged("serving");
    server.kill("SIGTERM");
    expect(await server.exit).toBe(ExitCode.ok);
  }
  for (const unit of ["dt.service", "dt@.service"]) {
    const text = readFileSync(new URL(`../../../../../deploy/${unit}`, import.meta.url), "utf8");
    expect(text).toMatch(/^RestartPreventExitStatus=2 3$/mu);
  }
});
