import { expect, test } from "vitest";
import { ArchiveDefinition, ChatDefinition, RoomFull } from "../examples/src/gen/chat.ts";
import { ServiceError, Status } from "../src/index.ts";
import { collect } from "./support/collect.ts";
import { startServer } from "./support/pair.ts";
import { conversation, play } from "./support/protocol-page.ts";
import { rawConnect } from "./support/raw-peer.ts";

test("the typed service vectors of docs/internals/rpc-protocol.md match a server", async () => {
  const { server, address } = await startServer({
    streamWindowMessages: 4,
    streamWindowBytes: 4096,
  });
  server.addService(ChatDefinition, {
    rooms({ prefix }) {
      if (prefix === "") {
        const full = new ServiceError(Status.flowControl, "CHAT_ROOM_FULL", "tea is full");
        throw full.with(RoomFull, { room: "tea", members: 2 });
      }
      return { rooms: ["tea"] };
    },
    async *join() {},
  });
  server.addService(ArchiveDefinition, {
    async *history({ room }) {
      yield { room, author: "ann", text: "hi" };
    },
    async import(lines) {
      return { lines: (await collect(lines)).length };
    },
  });
  const [hello] = conversation("Handshake");
  const frames = conversation("Typed services");
  expect(frames).toHaveLength(12);
  const peer = await rawConnect(address);
  peer.send(hello?.hex ?? "");
  await peer.frame();
  await play(peer, frames);
});

test.each([
  ["magic", "0d50525444", ""],
  ["protocol_major", "1001", ""],
  ["process_id", "2210ffffffffffffffffffffffffffffffff", ""],
  ["limits", "4a0d088080800810e8071880808020", ""],
  ["max_in_flight_bytes", "4a0d088080800810e8071880808020", "4a08088080800810e807"],
])(
  "a Hello without %s is rejected, as docs/internals/rpc-protocol.md specifies",
  async (_name, field, instead) => {
    const { address } = await startServer();
    const [hello] = conversation("Handshake");
    const body = (hello?.hex ?? "").slice(8).replace(field, instead);
    const peer = await rawConnect(address);
    peer.send((body.length / 2).toString(16).padStart(8, "0") + body);
    const rejection = await peer.frame();
    expect(rejection.slice(8, 16)).toBe("12020001");
    await peer.closed();
  },
);

test("merges limits that a Hello sends in two parts, as protobuf requires", async () => {
  const { address } = await startServer();
  const [hello] = conversation("Handshake");
  const [one, other] = ["4a050880808008", "4a0810e8071880808020"];
  const body = (hello?.hex ?? "").slice(8).replace("4a0d088080800810e8071880808020", one + other);
  const peer = await rawConnect(address);
  peer.send((body.length / 2).toString(16).padStart(8, "0") + body);
  expect((await peer.frame()).slice(8, 16)).toBe("12000001");
});
