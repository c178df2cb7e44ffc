import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { needs } from "@dt/test-kit";
import { expect, test } from "vitest";

const run = promisify(execFile);

/** Loaded with `require`, which reads one file at a time: `import` of Node 22 exceeds the limit. */
const MODULE = fileURLToPath(new URL("free-files.js", import.meta.url));

/** Opens files while another group could still start, and then opens all remaining ones. */
const SCRIPT = `
  const { openSync } = require("node:fs");
  const { requireFreeFiles } = require(${JSON.stringify(MODULE)});
  const open = () => openSync("/dev/null", "r");
  for (let mayStart = true; mayStart; ) {
    try {
      requireFreeFiles("/", 1);
      open();
    } catch (error) {
      console.log(error.code);
      mayStart = false;
    }
  }
  let left = 0;
  try {
    for (;;) {
      open();
      left++;
    }
  } catch {
    console.log(left);
  }
`;

test(
  "groups leave more file descriptors free than the server reserves from connections",
  needs("a POSIX shell", process.platform !== "win32"),
  async () => {
    const limited = `ulimit -n 120 && exec "$0" --eval "$1"`;
    const { stdout } = await run("sh", ["-c", limited, process.execPath, SCRIPT]);
    const [code, left] = stdout.trim().split("\n");
    expect(code).toBe("DT_LOG_NO_SPACE");
    // With a limit this small, a quarter is reserved.
    expect(Number(left)).toBeGreaterThan(30);
  },
);
