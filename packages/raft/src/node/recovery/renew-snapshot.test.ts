import assert from "node:assert/strict";
import { test } from "vitest";
import { SessionTable } from "../sessions/session-table.ts";
import { EnvelopeReader, EnvelopeSource } from "../snapshots/envelope.ts";
import { renewSnapshot } from "./renew-snapshot.ts";

/** A snapshot with one session and a state of two chunks. */
function snapshotBytes(level: number): Buffer {
  const sessions = new SessionTable();
  sessions.open({ secret: 5n, owner: 6n }, 17, 1000);
  const state = [Buffer.from("one"), Buffer.from("two")];
  const source = { next: () => state.shift() ?? null, close: () => {} };
  const envelope = new EnvelopeSource(sessions.encode(), source, level);
  const parts: Buffer[] = [];
  for (let next = envelope.next(100); next !== null; next = envelope.next(100)) {
    parts.push(...next.map((part) => Buffer.from(part)));
  }
  return Buffer.concat(parts);
}

async function* inPieces(bytes: Buffer): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes.length; at += 5) {
    yield bytes.subarray(at, at + 5);
  }
}

async function* inCapitals(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  for await (const chunk of chunks) {
    yield Buffer.from(chunk.toString().toUpperCase());
  }
}

async function joined(chunks: AsyncIterable<Buffer>): Promise<Buffer> {
  const parts: Buffer[] = [];
  for await (const chunk of chunks) {
    parts.push(Buffer.from(chunk));
  }
  return Buffer.concat(parts);
}

test("a renewed snapshot has the new state, the same feature level and no sessions", async () => {
  for (const level of [0, 1]) {
    const renewed = await joined(renewSnapshot(inPieces(snapshotBytes(level)), inCapitals));
    const reader = new EnvelopeReader(inPieces(renewed));
    await reader.begin();
    assert.equal(reader.level, level);
    assert.equal(SessionTable.decode(reader.sessions).size, 0);
    assert.equal((await joined(reader.stateChunks())).toString(), "ONETWO");
    assert.ok(reader.isFinished);
  }
});

test("a truncated or corrupt snapshot is not renewed", async () => {
  const bytes = snapshotBytes(0);
  const damaged = Buffer.from(bytes);
  damaged.writeUInt8(damaged.readUInt8(bytes.length - 12) ^ 1, bytes.length - 12);
  for (const wrong of [bytes.subarray(0, -1), damaged]) {
    await assert.rejects(joined(renewSnapshot(inPieces(wrong), inCapitals)), {
      name: "EnvelopeFault",
    });
  }
});
