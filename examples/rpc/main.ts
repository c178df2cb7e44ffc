import { RpcClient, RpcError, RpcServer, Status } from "dt/rpc";

// Applications use the command numbers from 256 to 32767.
const PRICE = 256;
const prices = new Map([
  ["apple", "0.40"],
  ["pear", "0.55"],
]);

await using server = new RpcServer();
server.commands.on(PRICE, (request, body, start, end) => {
  const item = body.toString("utf8", start, end);
  const price = prices.get(item);
  if (price === undefined) {
    request.fail(Status.invalid, "UNKNOWN_ITEM", `no price for ${item}`);
  } else {
    request.replyBytes(Buffer.from(price));
  }
});
const address = await server.listen({ host: "127.0.0.1", port: 0 });

await using client = new RpcClient({ address });
await client.connect();

async function quote(item: string): Promise<string> {
  try {
    const price = await client.request(PRICE, item, { timeoutMs: 10_000 });
    return `${item} costs ${price.toString()}`;
  } catch (error) {
    if (error instanceof RpcError) {
      return error.message;
    }
    throw error;
  }
}

// The calls share one connection and are in flight together.
const quotes = await Promise.all(["apple", "pear", "plum"].map(quote));
console.log(quotes.join("\n"));
