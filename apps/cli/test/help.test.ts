import { startCluster } from "@dt/server";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll, expect, it } from "vitest";
import { CliExit } from "../src/exit-code.ts";
import { dt } from "./run-dt.kit.ts";

const cluster = await startCluster({
  directory: scratchDirectory(afterAll),
  nodeCount: 1,
  http: true,
});
afterAll(() => cluster.close());

function run(line: string): ReturnType<typeof dt> {
  return dt(line.split(" "), { env: { DT_ENDPOINTS: cluster.endpoints } });
}

/** Returns the commands or long flags below each heading of a command's help. */
async function helpOf(command: string): Promise<Record<string, string[]>> {
  const { stdout } = await run(`${command} --help`);
  return Object.fromEntries(
    [...stdout.matchAll(/^(\w.*):\n((?: .*\n)+)/gmu)].map(([, heading = "", lines = ""]) => [
      heading,
      lines.match(/(?<=^ {2}(?:-\w, )?)[\w-]{3,}/gmu) ?? [],
    ]),
  );
}

it.each(["kv get", "kv put", "config publish", "cluster drain"])(
  "dt %s lists its own options first",
  async (command) => {
    const help = await helpOf(command);
    expect(Object.keys(help)).toEqual(["Arguments", "Options", "Connection options"]);
    expect(help["Connection options"]?.join(" ")).toBe(
      "--endpoints --timeout --tls-ca --tls-cert --tls-key --tls-server-name --user --password-file --token-file",
    );
  },
);

it("puts every command of dt cluster in a group", async () => {
  const help = await helpOf("cluster");
  expect(help["Status commands"]).toEqual(["status", "nodes", "members", "groups"]);
  expect(help).not.toHaveProperty("Commands");
});

it("accepts dt kv delete, and a timeout with a unit", async () => {
  expect((await run("kv put a 1 --timeout 1m")).code).toBe(CliExit.ok);
  expect((await run("kv delete a")).code).toBe(CliExit.ok);
  expect((await run("kv get a")).code).toBe(CliExit.notFound);
});

it("gives a hint that depends on what is missing", async () => {
  expect((await run("kv list")).stderr).toContain("dt kv put KEY VALUE\n");
  expect((await run("kv get a")).stderr).toContain("dt kv list\n");
  expect((await run("config get web")).stderr).toContain("dt config list\n");
  await run("config draft web a=1");
  await run("config publish web");
  expect((await run("config get web b")).stderr).toContain("dt config get web\n");
  expect((await run("config export web --key b")).stderr).toContain("dt config get web\n");
});

it("says that an endpoint is an HTTP port", async () => {
  const host = `127.0.0.1:${cluster.nodes[0]?.httpPort}`;
  const stderrOf = (command: string) => async () =>
    (await run(`${command} --endpoints ${host} --timeout 500`)).stderr;
  // On a stalled machine, a command can time out before the response arrives.
  const patience = { timeout: 30_000 };
  await expect
    .poll(stderrOf("kv get a"), patience)
    .toMatch(/the peer is an HTTP server.* is an HTTP port/su);
  await expect.poll(stderrOf("cluster status"), patience).toContain(`${host} is an HTTP port`);
  expect((await run(`kv put b 1 --endpoints ${host},${cluster.endpoints}`)).code).toBe(CliExit.ok);
});
