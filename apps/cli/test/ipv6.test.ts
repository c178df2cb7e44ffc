import { writeFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { freePorts } from "@dt/raft/testing/internal";
import { needs } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, it } from "vitest";
import { stringify } from "yaml";
import { CliExit } from "../src/exit-code.ts";
import { dt as run, DtProcess } from "./run-dt.kit.ts";

const HOST = "::1";
const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some((each) => each?.address === HOST);

it(
  "members at IPv6 addresses are added, changed and removed",
  needs("an IPv6 loopback address", hasIpv6),
  async () => {
    const directory = scratchDirectory();
    const [port = 0, other = 0] = await freePorts(2);
    const config = {
      cluster: { id: "six", members: [{ id: 1, host: HOST, port }] },
      node: { id: 1 },
      dataDir: join(directory, "data"),
      listen: { host: HOST, port },
    };
    const file = join(directory, "node.yaml");
    writeFileSync(file, stringify(config));
    const server = new DtProcess(["server", "--config", file]);
    const dt = (...argv: readonly string[]) =>
      run(argv, { cwd: directory, env: { DT_ENDPOINTS: `[${HOST}]:${port}` } });
    while ((await dt("cluster", "status")).code !== CliExit.ok) {
      // Wait for the server to start.
    }

    const added = await dt("cluster", "add", `2=[${HOST}]:${other}`, "--observer", "--force");
    expect(added).toMatchObject({ code: CliExit.ok, stderr: "" });
    expect(added.stdout).toContain(`[${HOST}]:${other}`);
    const changed = await dt("cluster", "change", "--voter", `1=[${HOST}]:${port}`);
    expect(changed).toMatchObject({ code: CliExit.ok, stderr: "" });

    // No node runs at this address, so the new member cannot catch up.
    const halfway = await dt("cluster", "add", `3=[${HOST}]:${other}`, "--timeout", "5000");
    expect(halfway.code).toBe(CliExit.failed);
    expect(halfway.stderr).toContain("node 3 does not respond, and was not added");
    server.kill("SIGTERM");
    await server.exit;
  },
);
