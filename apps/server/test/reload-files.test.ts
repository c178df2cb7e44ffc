import { mkdirSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeScramSecret, RpcClient, scramCredentials } from "@dt/rpc";
import { until } from "@dt/test-kit";
import pino from "pino";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import { selfSignedCertificate } from "./certificate.ts";
import { startNodes } from "./monitored-nodes.ts";

test("a node reloads the files of a replaced directory link, and ignores half-written ones", async () => {
  const directory = scratchDirectory();
  const secret = await makeScramSecret("secret", { iterations: 4096 });
  const mount = async (name: string, users: string) => {
    const { cert, key } = await selfSignedCertificate();
    mkdirSync(join(directory, name));
    Object.entries({ cert, key, users }).forEach(([file, text]) =>
      writeFileSync(join(directory, name, file), text),
    );
    symlinkSync(name, join(directory, "next"));
    renameSync(join(directory, "next"), join(directory, "files"));
    return cert;
  };
  const first = await mount("1", `ann ${secret}\n`);
  const messages: string[] = [];
  const logger = pino({ level: "error" }, { write: (line: string) => void messages.push(line) });
  const [node] = await startNodes(
    1,
    1,
    {
      tls: { certFile: "files/cert", keyFile: "files/key", caFile: "files/cert" },
      auth: { usersFile: "files/users", admins: ["scram:ann"] },
      reload: { everySeconds: 1 },
    },
    directory,
    onTestFinished,
    logger,
  );
  const connects = async (user: string, ca: string) => {
    const address = { host: "127.0.0.1", port: node!.port };
    await using client = new RpcClient({
      address,
      tls: { ca },
      auth: scramCredentials(user, "secret"),
    });
    return await client.connect().then(
      () => true,
      () => false,
    );
  };
  expect(await connects("ann", first)).toBe(true);

  const second = await mount("2", `ann ${secret}\nbob ${secret}\n`);
  await until(() => connects("bob", second));
  expect(await connects("ann", first)).toBe(false);

  writeFileSync(join(directory, "files/users"), `eve ${secret}\nann ${secret.slice(0, 60)}`);
  await until(() => messages.some((line) => line.includes("reload failed")));
  expect([await connects("bob", second), await connects("eve", second)]).toEqual([true, false]);
  writeFileSync(join(directory, "files/users"), `eve ${secret}\n`);
  await until(() => connects("eve", second));
  expect(messages.filter((line) => line.includes("reload failed"))).toHaveLength(1);
});
