import { execFile, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { GO_ENV, TIMEOUT_MS } from "@dt/test-kit";
import { expect, test } from "vitest";
import { startBrokers } from "./start-brokers.ts";

const PROGRAM = fileURLToPath(new URL("../../test/sarama.go", import.meta.url));

test(
  "sarama administers a topic, produces, and consumes in a group",
  { timeout: 6 * TIMEOUT_MS },
  async (context) => {
    if (
      !existsSync(`${GO_ENV.GOPATH}/src/github.com/Shopify/sarama`) ||
      spawnSync("go", ["version"]).status !== 0
    ) {
      context.skip("needs golang-go and golang-github-shopify-sarama-dev");
    }
    const { addresses } = await startBrokers(3);
    const env = { ...process.env, ...GO_ENV };
    // sarama derives its request versions from this setting.
    for (const version of ["0.11.0.0", "2.1.0"]) {
      const { stdout } = await promisify(execFile)("go", ["run", PROGRAM, version, ...addresses], {
        env,
      });
      expect(stdout.trim().split("\n")).toEqual([
        "created 3 3600000",
        "read 0 none",
        "read 1 gzip",
        "read 2 snappy",
        "read 3 lz4",
        "group Empty 4",
      ]);
    }
  },
);
