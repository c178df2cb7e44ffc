/** A subscription that cannot be parsed is treated as a subscription to all topics. */
const ALL = ["*"];
/** So is a subscription to more topics than this. */
const MAX_SUBSCRIBED = 100_000;
export const CONSUMER = "consumer";

/** The members of a group, of either protocol. */
export interface Subscribers {
  readonly members: readonly { readonly topics: readonly string[] }[];
  readonly classic: {
    readonly protocolType: string;
    readonly members: readonly { readonly protocols: readonly (readonly [string, string])[] }[];
  } | null;
}

/** Returns the topics and patterns that the members subscribe to, possibly with duplicates. */
export function subscriptionsOf({ members, classic }: Subscribers): string[] {
  // Most members of a group send the same subscription.
  const distinct = new Set(
    classic?.members.flatMap(({ protocols }) => protocols.map(([, text]) => text)),
  );
  const protocols = Array.from(distinct, (text) => ["", text] as const);
  const shared = subscribedTopics(classic?.protocolType ?? "", { protocols });
  return [...members.flatMap(({ topics }) => topics), ...shared];
}

/**
 * Returns the topics that a Kafka client subscribes to when it joins. Protocol types other than
 * `consumer` have no topics.
 */
export function subscribedTopics(
  protocolType: string,
  { protocols }: { readonly protocols: readonly (readonly [string, string])[] },
): readonly string[] {
  return protocolType === CONSUMER
    ? protocols.flatMap(([, metadata]) => readSubscription(Buffer.from(metadata, "base64")))
    : [];
}

/** Layout: a 2-byte version, a 4-byte count, and each name with a 2-byte length prefix. */
function readSubscription(bytes: Buffer): readonly string[] {
  const names: string[] = [];
  try {
    const count = bytes.readInt32BE(2);
    let at = 6;
    if (count > MAX_SUBSCRIBED) {
      return ALL;
    }
    for (let read = 0; read < count; read++) {
      const start = at + 2;
      at = start + bytes.readUInt16BE(at);
      names.push(bytes.toString("utf8", start, at));
    }
    return at > bytes.length ? ALL : names;
  } catch {
    // The subscription is truncated.
    return ALL;
  }
}
