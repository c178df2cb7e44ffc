import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { buffer } from "node:stream/consumers";
import { expect, test } from "vitest";
import { WriteDelay } from "../src/local-cluster/write-delay.ts";

test("a delayed socket delivers reused buffers in order before its end, also when the delay shrinks", async () => {
  await using server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
  const [[peer]] = await Promise.all([once(server, "connection"), once(socket, "connect")]);
  const received = buffer(peer as Socket);
  const delay = new WriteDelay(socket, 30);
  const reused = Buffer.alloc(1 << 20);
  const sent = [];
  for (let n = 0; n < 12; n++) {
    delay.ms = n % 2 === 0 ? 30 : 0;
    sent.push(Buffer.from(reused.fill(n)));
    await new Promise((resolve) => {
      socket.write(reused, resolve);
    });
    // Four writes fill the window, so the fourth completes only after the first has left.
    expect(socket.bytesWritten > 0).toBe(n >= 3);
  }
  socket.end();
  expect((await received).equals(Buffer.concat(sent))).toBe(true);
});
