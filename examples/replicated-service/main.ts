import { connect, serve } from "dt/service";
import { Stock } from "./stock.ts";

const { MEMBERS: members = "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403" } = process.env;

// In production, each node runs on its own machine.
const start = (nodeId: number) => serve(Stock, { members, nodeId, dataDir: `data/${nodeId}` });
const [first, ...others] = await Promise.all([start(1), start(2), start(3)]);

const stock = await connect(Stock, members);
await stock.add({ item: "apple", count: 5 });
console.log(`with three nodes: ${await stock.count("apple")} apples`);

await first.close();
await stock.take({ item: "apple", count: 2 });
// The state is durable, so each run ends with three more apples.
console.log(`with two nodes: ${await stock.count("apple")} apples`);

await stock.close();
await Promise.all(others.map((node) => node.close()));
