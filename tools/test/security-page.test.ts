import { readFileSync } from "node:fs";
import { join } from "node:path";
import { needsPrograms } from "@dt/test-kit";
import { expect, test } from "vitest";
import { follow } from "./guides/project.ts";
import { root } from "./guides/sources.ts";
import { type Step, stepsOf } from "./guides/steps.ts";

function shell(kind: "run" | "fails", text: string, ...expected: string[]): Step {
  return { line: 0, kind, text, expected };
}

const RESTART = 'restart() { kill "$(cat node-$1.pid)"; wait "$(cat node-$1.pid)"; start $1; }';
const WRITE = "dt kv put checked yes --timeout 60000";
const AS_CI = "env -u DT_USER -u DT_PASSWORD_FILE dt auth can-i read app --token-file ci.token";

/** Runs before the page stops the nodes. New certificates do not affect open connections, so these steps open new ones. */
const AFTER_ROTATION = [
  shell("fails", "grep 'reload failed' node-*.log"),
  shell("fails", "dt kv get app/db/host --tls-ca ca-1.crt"),
  shell("run", `dt auth grant ci read app; dt auth user token:ci --add ci; ${AS_CI}`),
  // Node 3 has never restarted, and the only quorum needs a new connection to it.
  shell("run", `${RESTART}; kill -STOP "$(cat node-1.pid)"; restart 2`),
  shell("run", `${WRITE} --endpoints 127.0.0.1:7002,127.0.0.1:7003`),
  shell("run", 'kill -CONT "$(cat node-1.pid)"'),
];

test(
  "docs/operations/security.md secures a cluster and rotates its credentials",
  { ...needsPrograms("openssl", "etcdctl", "kcat"), timeout: 300_000 },
  async () => {
    const steps = stepsOf(readFileSync(join(root, "docs/operations/security.md"), "utf8"));
    expect(steps.at(-1)).toMatchObject({ text: expect.stringMatching(/^kill /u) as unknown });
    await follow(steps.toSpliced(-1, 0, ...AFTER_ROTATION));
  },
);
