import { methodCommand } from "@dt/rpc";
import { QUICK } from "@dt/test-kit";
import { expect, test } from "vitest";
import { connect, defineService, serve } from "../src/index.ts";
import { Cluster, LEVEL_6, TIMEOUT } from "./cluster.kit.ts";

/** Another method name with the same command. */
function twinOf<Name extends string>(name: Name) {
  for (let at = 0; ; at++) {
    if (methodCommand("shop", `m${at}`) === methodCommand("shop", name)) {
      return `m${at}` as `twin of ${Name}`;
    }
  }
}
const [ADD, GET, DESCRIBE] = [twinOf("add"), twinOf("get"), twinOf("dt.describe")];

test("a service without state serves methods with one command", async () => {
  const Shop = defineService({
    name: "shop",
    methods: ({ call }) => ({
      add: call(() => 1),
      [ADD]: call(() => 2),
      [DESCRIBE]: call(() => 3),
    }),
  });
  await using server = await serve(Shop, { listen: "127.0.0.1:0" });
  await using shop = await connect(Shop, server.endpoint, TIMEOUT);
  expect(await Promise.all([shop.add(), shop[ADD](), shop[DESCRIBE]()])).toEqual([1, 2, 3]);
});

const shopWith = (hasTwins: boolean) =>
  defineService({
    name: "shop",
    state: () => [] as string[],
    methods: ({ write, read }) => {
      const twins = {
        [ADD]: write((list) => list.push("twin")),
        [GET]: read(() => "twin"),
        [DESCRIBE]: read(() => "twin"),
      };
      return {
        ...((hasTwins ? twins : {}) as typeof twins),
        add: write((list) => list.push("add")),
        get: read((list) => list.join()),
      };
    },
  });

test("a deploy adds methods with the commands of others, and a new write waits for level 7", async () => {
  const cluster = await Cluster.start(shopWith(false), 1, LEVEL_6);
  const shop = await cluster.connect(shopWith(true));
  await shop.add();
  await cluster.crash(1);
  await cluster.run(1, shopWith(true));
  await shop.add();
  await expect(shop[ADD]()).rejects.toThrow("needs feature level 7");
  await cluster.run(1, shopWith(true), { group: QUICK });
  await cluster.nodes.get(1)?.ready({ ...TIMEOUT, upgraded: true });
  await shop[ADD]();
  const reads = [shop.get, shop[GET], shop[DESCRIBE]];
  const expected = ["add,add,twin", "twin", "twin"];
  expect(await Promise.all(reads.map((read) => read()))).toEqual(expected);
  const first = await Promise.all(reads.map((read) => read.watch().next()));
  expect(first.map(({ value }) => value)).toEqual(expected);
});
