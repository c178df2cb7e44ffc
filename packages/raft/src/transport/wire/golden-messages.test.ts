import { readFileSync } from "node:fs";
import { ByteWriter } from "@dt/codec";
import { expect, test } from "vitest";
import { MessageKind, SnapshotStatus, type Message } from "../../core/message.ts";
import { singleEntry } from "../../entry/batch-builder.ts";
import { encodeConfigPayload } from "../../entry/config-payload.ts";
import { EntryType } from "../../entry/record.ts";
import { encodeMessageBody } from "./message-codec.ts";

/** What the first release sends for these; made by its code. */
const GOLDEN = new URL("../../../../test/golden/bdf1e77.json", import.meta.url);

const head = { from: 1, to: 2, term: 3 };
const clock = { sentAtMs: 12.5, readToken: 6 };
const vote = { ...head, lastIndex: 9, lastTerm: 2, isSuccessor: true };
const voteReply = { ...head, granted: true, removedAtIndex: 4 };
const membership = encodeConfigPayload({
  members: [
    { nodeId: 1, host: "10.0.0.1", port: 7001 },
    { nodeId: 2, host: "node.example", port: 7002 },
  ],
  voters: [1, 2, 3],
  observers: [4],
  nextVoters: [1, 2],
  nextObservers: [3],
  prepareIndex: 7,
  leavesByItself: true,
  removed: [5],
  isAbort: false,
});

const MESSAGES: Record<string, Message> = {
  preVote: { kind: MessageKind.preVote, ...vote },
  preVoteReply: { kind: MessageKind.preVoteReply, ...voteReply },
  vote: { kind: MessageKind.vote, ...vote },
  voteReply: { kind: MessageKind.voteReply, ...voteReply },
  append: {
    kind: MessageKind.append,
    ...head,
    prevIndex: 9,
    prevTerm: 2,
    batches: [singleEntry(EntryType.config, membership, 10, 3, 1000, 77, 1)],
    commitIndex: 8,
    ...clock,
  },
  appendReply: {
    kind: MessageKind.appendReply,
    ...head,
    accepted: false,
    index: 9,
    hintIndex: 5,
    hintTerm: 2,
    ...clock,
  },
  heartbeat: {
    kind: MessageKind.heartbeat,
    ...head,
    commitIndex: 8,
    leaderCommitIndex: 9,
    ...clock,
  },
  heartbeatReply: { kind: MessageKind.heartbeatReply, ...head, ...clock },
  snapshotChunk: {
    kind: MessageKind.snapshotChunk,
    ...head,
    id: "snapshot",
    index: 8,
    indexTerm: 2,
    chain: 77,
    timestampMs: 1000,
    membership,
    membershipIndex: 7,
    byteLength: 100,
    offset: 10,
    bytes: Buffer.from("part"),
  },
  snapshotReply: {
    kind: MessageKind.snapshotReply,
    ...head,
    status: SnapshotStatus.taken,
    id: "snapshot",
    offset: 14,
    index: 0,
  },
  timeoutNow: { kind: MessageKind.timeoutNow, ...head },
};

test("a group without a witness sends the bytes that the first release sends", () => {
  const sent = Object.entries(MESSAGES).map(([name, message]) => {
    const writer = new ByteWriter(1 << 12);
    encodeMessageBody(writer, message);
    return [name, writer.buf.toString("hex", 0, writer.pos)];
  });
  expect(Object.fromEntries(sent)).toEqual(JSON.parse(readFileSync(GOLDEN, "utf8")));
});
