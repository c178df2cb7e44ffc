import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { freePorts } from "../testing/free-ports.ts";

test("two processes that start their search at the same port get different ports", async () => {
  const own = await freePorts(3);
  const program = `Object.defineProperty(process, "pid", { value: ${process.pid} });
    const { freePorts } = await import(process.argv[1]);
    console.log(JSON.stringify(await freePorts(3)));`;
  const module = new URL("../testing/free-ports.js", import.meta.url).href;
  const output = execFileSync(process.execPath, ["--input-type=module", "-e", program, module]);
  const others = JSON.parse(String(output)) as number[];
  expect(others).toHaveLength(3);
  expect(others.filter((port) => own.includes(port))).toEqual([]);
});

test("concurrent calls get different ports, and none is the HTTP port of another", async () => {
  const ports = await Promise.all([60, 60, 150, 1].map((count) => freePorts(count)));
  expect(new Set(ports.flat().flatMap((port) => [port, port + 100])).size).toBe(2 * 271);
});
