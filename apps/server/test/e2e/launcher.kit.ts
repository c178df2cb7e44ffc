import { startCluster } from "../../src/index.ts";
import { QUICK } from "./scratch.ts";

// A launcher without cleanup. The servers have to detect its exit.
const [directory = ""] = process.argv.slice(2);
const cluster = await startCluster({ directory, nodeCount: 2, settings: QUICK });
process.stdout.write(`${JSON.stringify(cluster.nodes.map(({ pid }) => pid))}\n`);
