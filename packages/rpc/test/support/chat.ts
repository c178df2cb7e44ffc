import { until } from "@dt/test-kit";
import { onTestFinished } from "vitest";
import {
  createClient,
  methodCommand,
  type ServiceClient,
  type ServiceImplementation,
} from "../../src/index.ts";
import {
  ArchiveDefinition,
  ChatDefinition as OnlyChat,
  type Line,
} from "../../examples/src/gen/chat.ts";
import { startPair, type Pair } from "./pair.ts";

/** One service with a method of each kind. */
export const ChatDefinition = {
  ...OnlyChat,
  methods: { ...OnlyChat.methods, ...ArchiveDefinition.methods },
} as const;

export type Chat = ServiceImplementation<typeof ChatDefinition>;

export function line(text: string, room = "r"): Line {
  return { room, author: "a", text };
}

export function command(method: string): number {
  return methodCommand("examples.chat.Chat", method);
}

export async function* linesOf(...texts: string[]): AsyncGenerator<Line> {
  for (const text of texts) {
    yield line(text);
  }
}

/** An implementation that responds immediately. */
export const plain: Chat = {
  rooms: ({ prefix }) => ({ rooms: [`${prefix}1`, `${prefix}2`] }),
  async *history({ room }) {
    for (let count = 0; count < 1000; count++) {
      yield line(`${count}`, room);
    }
  },
  async import(lines) {
    let count = 0;
    for await (const { text } of lines) {
      count += text.length > 0 ? 1 : 0;
    }
    return { lines: count };
  },
  async *join(lines) {
    for await (const { text } of lines) {
      yield line(text.toUpperCase());
    }
  },
};

/** Starts a pair whose server has the service. Checks at the end of the test that no call has leaked. */
export async function startChat(
  implementation: Partial<Chat> = {},
  serverOptions = {},
): Promise<Pair & { readonly chat: ServiceClient<typeof ChatDefinition> }> {
  const pair = await startPair(serverOptions);
  const { near, far } = pair;
  onTestFinished(async () => {
    await until(
      "the end of every call",
      () => near.streams.count + far.streams.count + near.pendingCalls + far.inFlightRequests === 0,
    );
  });
  pair.server.addService(ChatDefinition, { ...plain, ...implementation });
  return { ...pair, chat: createClient(ChatDefinition, pair.client) };
}
