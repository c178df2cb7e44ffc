import { ByteWriter } from "@dt/codec";
import type { ClassicGeneration } from "./classic-group.ts";
import { CONSUMER, subscribedTopics } from "./subscription.ts";

/** A quarter of the default size limit of a log entry. */
const MAX_FULL_BYTES = 512 << 10;

/**
 * Removes the metadata of a large generation's members, so that it fits into a log entry. Members send their metadata again
 * at each rebalance. Permission checks need the group's topics, so the first member keeps those of all members.
 */
export function compactGeneration(stored: ClassicGeneration): ClassicGeneration {
  const { members, protocolType, protocol } = stored;
  const metadata = members.flatMap(({ protocols }) => protocols);
  if (metadata.reduce((sum, [, text]) => sum + text.length, 0) <= MAX_FULL_BYTES) {
    return stored;
  }
  const protocols = Array.from(
    new Set(metadata.map(([, text]) => text)),
    (text) => ["", text] as const,
  );
  const encode = (topics: Iterable<string>): string =>
    protocolType === CONSUMER ? encodeSubscription([...topics]) : "";
  const all = encode(new Set(subscribedTopics(protocolType, { protocols })));
  const none = encode([]);
  return {
    ...stored,
    members: members.map((member, at) => ({
      ...member,
      protocols: member.protocols.map(([name]) => [
        name,
        at === 0 && name === protocol ? all : none,
      ]),
    })),
  };
}

/** Version 0 of the consumer protocol's subscription, without user data, in base64. */
function encodeSubscription(topics: readonly string[]): string {
  const out = new ByteWriter(64);
  out.u16(0);
  out.u32(topics.length);
  for (const topic of topics) {
    // A name that is not valid UTF-8 may have grown when it was decoded.
    const name = Buffer.from(topic).subarray(0, 0xffff);
    out.u16(name.length);
    out.bytes(name);
  }
  out.u32(0xffff_ffff);
  return out.buf.toString("base64", 0, out.pos);
}
