import { CodecError } from "@dt/codec";
import { describe, expect, test } from "vitest";
import {
  RpcError,
  ServiceError,
  Status,
  createClient,
  errorDetail,
  type RpcFault,
} from "../src/index.ts";
import { RoomFull, type Line } from "../examples/src/gen/chat.ts";
import { ChatDefinition, line, linesOf, startChat, type Chat } from "./support/chat.ts";
import { collect, failureOfLoop } from "./support/collect.ts";
import { failureOf } from "./support/failure.ts";
import { FAIL, HOLD, writeText } from "./support/bodies.ts";
import { startPair } from "./support/pair.ts";

describe("an error of a method", () => {
  const full = { room: "r", members: 7 };

  test.each<keyof Chat>(["rooms", "history", "import", "join"])(
    "%s arrives with its code, message and typed detail",
    async (method) => {
      const fail = (): never => {
        const error = new ServiceError(Status.denied, "CHAT_ROOM_FULL", "7 are there already");
        throw error.with(RoomFull, full);
      };
      const { chat } = await startChat({
        rooms: fail,
        async *history() {
          yield line("one");
          fail();
        },
        async import(lines) {
          for await (const _first of lines) {
            fail();
          }
          return { lines: 0 };
        },
        join: fail,
      });
      const seen: Line[] = [];
      const calls = {
        rooms: () => chat.rooms({ prefix: "" }),
        history: async () => {
          for await (const one of chat.history({ room: "" })) {
            seen.push(one);
          }
        },
        import: () => chat.import(linesOf("x", "y")),
        join: () => collect(chat.join([])),
      };
      const error = await failureOf(calls[method]());
      expect(error).toMatchObject({
        code: "DT_RPC_REMOTE",
        status: Status.denied,
        remoteCode: "CHAT_ROOM_FULL",
        fault: { remoteMessage: "7 are there already" },
      });
      expect(errorDetail(error, "CHAT_ROOM_FULL", RoomFull)).toEqual(full);
      expect(errorDetail(error, "ANOTHER", RoomFull)).toBeNull();
      expect(errorDetail(new Error("x"), "CHAT_ROOM_FULL", RoomFull)).toBeNull();
      expect(seen).toHaveLength(method === "history" ? 1 : 0);
    },
  );

  test("that is not a ServiceError is INTERNAL", async () => {
    const { chat } = await startChat({
      rooms: () => Promise.reject(new Error("a bug")),
      history: () => null as unknown as AsyncIterable<Line>,
    });
    expect(await failureOf(chat.rooms({ prefix: "" }))).toMatchObject({
      status: Status.internal,
      remoteCode: "DT_RPC_HANDLER_FAILED",
    });
    expect(await failureOfLoop(chat.history({ room: "" }))).toMatchObject({
      status: Status.internal,
    });
  });

  test("that is an unrelated CodecError is INTERNAL, and the call may have been executed", async () => {
    const fail = (): never => {
      throw new CodecError({ code: "DT_CODEC_TRUNCATED", wantedBytes: 4, leftBytes: 1 });
    };
    for (const rooms of [fail, async () => fail()]) {
      const { chat } = await startChat({ rooms });
      expect(await failureOf(chat.rooms({ prefix: "" }))).toMatchObject({
        status: Status.internal,
        remoteCode: "DT_RPC_HANDLER_FAILED",
        mayHaveExecuted: true,
      });
    }
  });

  test("from an unencodable message fails only its call, on either side", async () => {
    const broken = { room: 1, author: 2, text: 3 } as unknown as Line;
    const { chat } = await startChat({
      async *history() {
        yield broken;
      },
      rooms: () => ({ rooms: null }) as unknown as { rooms: string[] },
    });
    expect(await failureOfLoop(chat.history({ room: "" }))).toMatchObject({
      status: Status.internal,
    });
    expect(await failureOf(chat.rooms({ prefix: "" }))).toMatchObject({
      remoteCode: "DT_RPC_REPLY_ENCODE",
    });
    expect(await failureOf(chat.import([broken]))).toMatchObject({ code: "DT_RPC_CANCELLED" });
    expect(await failureOf(chat.rooms({ prefix: 5 as unknown as string }))).toMatchObject({
      code: "DT_RPC_ENCODE",
    });
  });

  test("from the request iterable cancels the call, with the error as its cause", async () => {
    const { chat } = await startChat();
    const source = async function* (): AsyncGenerator<Line> {
      yield line("one");
      throw new Error("the source broke");
    };
    const calls = [failureOf(chat.import(source())), failureOfLoop(chat.join(source()))];
    for (const error of await Promise.all(calls)) {
      expect(error).toMatchObject({
        code: "DT_RPC_CANCELLED",
        cause: { message: "the source broke" },
      });
      expect(error.message).toContain(
        "the source of the outgoing messages failed: the source broke",
      );
      expect(error.message).not.toContain("cancelled by the caller");
    }
  });
});

describe("an invalid error status becomes INTERNAL", () => {
  test.each<unknown>([null, undefined, 0, 14, "denied", NaN])("%s", async (wrong) => {
    const status = wrong as Exclude<Status, 0>;
    const { chat, client, server } = await startChat({
      rooms() {
        throw new ServiceError(status, "CODE", "text");
      },
    });
    server.commands.on(FAIL, (request) => request.fail(status, "CODE", "text"));
    server.commands.on(HOLD, (request) => request.failWith(status, "CODE", "text", writeText, "d"));
    const errors = await Promise.all([
      failureOf(chat.rooms({ prefix: "" })),
      failureOf(client.request(FAIL)),
      failureOf(client.request(HOLD)),
    ]);
    for (const error of errors) {
      expect(error).toMatchObject({ status: Status.internal, remoteCode: "CODE" });
    }
  });
});

describe("ServiceError.from", () => {
  const full = { room: "r", members: 7 };
  const rejections: [string, () => never][] = [
    [
      "a rejection with a detail",
      () => {
        throw new ServiceError(Status.denied, "CHAT_ROOM_FULL", "7 are there").with(RoomFull, full);
      },
    ],
    [
      "a timeout with an unknown outcome",
      () => {
        throw new ServiceError(Status.timeout, "TOO_LATE", "perhaps");
      },
    ],
    [
      "a failure",
      () => {
        throw new Error("a bug");
      },
    ],
  ];

  test.each(rejections)("forwards %s unchanged", async (_name, rooms) => {
    const backend = await startChat({ rooms });
    const front = await startChat({
      async rooms(request) {
        try {
          return await backend.chat.rooms(request);
        } catch (error) {
          throw ServiceError.from(error);
        }
      },
    });
    const direct = await failureOf(backend.chat.rooms({ prefix: "" }));
    const passedOn = await failureOf(front.chat.rooms({ prefix: "" }));
    const { status, remoteCode, mayHaveExecuted, message, detail } = direct;
    expect(passedOn).toMatchObject({ status, remoteCode, mayHaveExecuted, message, detail });
  });

  test.each<[RpcFault, Status]>([
    [{ code: "DT_RPC_TIMEOUT", timeoutMs: 5, wasSent: true }, Status.timeout],
    [{ code: "DT_RPC_TIMEOUT", timeoutMs: 5, wasSent: false }, Status.notReady],
    [{ code: "DT_RPC_CONNECTION_LOST", wasSent: true }, Status.internal],
    [{ code: "DT_RPC_NOT_CONNECTED", address: "10.0.0.1:1" }, Status.notReady],
    [{ code: "DT_RPC_FLOW_CONTROL", waitingCalls: 1, limit: 1 }, Status.flowControl],
  ])(
    "preserves whether a call without a response may have been executed: %j",
    async (fault, status) => {
      const upstream = new RpcError(fault);
      const { chat } = await startChat({
        rooms: () => Promise.reject(ServiceError.from(upstream)),
      });
      const { mayHaveExecuted } = upstream;
      const error = await failureOf(chat.rooms({ prefix: "" }));
      expect(error).toMatchObject({ status, remoteCode: fault.code, mayHaveExecuted });
      expect(error.message).not.toContain("10.0.0.1");
    },
  );

  test("rethrows errors that do not come from a call", () => {
    const bug = new TypeError("a bug");
    expect(() => ServiceError.from(bug)).toThrow(bug);
    const own = new ServiceError(Status.denied, "NO", "no");
    expect(ServiceError.from(own)).toBe(own);
  });
});

test("an error of the RPC layer names the typed method", async () => {
  const { client } = await startPair();
  const chat = createClient(ChatDefinition, client);
  const unary = await failureOf(chat.rooms({ prefix: "" }));
  expect(unary).toMatchObject({
    remoteCode: "DT_RPC_UNKNOWN_COMMAND",
    method: "examples.chat.Chat/Rooms",
  });
  expect(unary.stack).toContain("(examples.chat.Chat/Rooms)");
  const stream = await failureOf(chat.history({ room: "r" }).next());
  expect(stream.message).toContain("(examples.chat.Chat/History)");
});
