// Preloaded into a server. Its wall clock is ahead by the milliseconds in the file `clock` beside its configuration.
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

const file = join(dirname(process.argv.find((each) => each.endsWith(".yaml")) ?? ""), "clock");
const read = (): number => (existsSync(file) ? Number(readFileSync(file, "utf8")) : 0);
const now = Date.now.bind(Date);
let aheadMs = read();
setInterval(() => (aheadMs = read()), 100).unref();
Date.now = () => now() + aheadMs;
