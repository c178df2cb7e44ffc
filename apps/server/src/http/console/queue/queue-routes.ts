import { isUtf8 } from "node:buffer";
import type { NodeClient } from "@dt/cluster/internal";
import type { LagHistory, Message, Messages, Queue, TopicView } from "@dt/console/answers";
import {
  decodeSummary,
  MqClient,
  MqCommand,
  MqError,
  type PartitionSummary,
  type ReceivedMessage,
} from "@dt/mq";
import { TopicAdmin } from "@dt/mq/broker";
import type { RaftClient } from "@dt/raft";
import type { AuthIdentity } from "@dt/rpc";
import { z } from "zod";
import { HttpError } from "../../http-error.ts";
import { Parameters } from "../../parameters.ts";
import { readBody } from "../../read-body.ts";
import { jsonResponse, type HttpResponse } from "../../response.ts";
import type { Query, Route } from "../../route.ts";
import { keyOf } from "../../tree/key-path.ts";
import { askEach } from "../ask-nodes.ts";
import { parseBody } from "../parse-body.ts";
import { guarded, type Login } from "../session-login.ts";
import { askPartitions } from "./ask-partitions.ts";
import { furthestBehind, listConsumers } from "./consumers.ts";
import { originOf, sendBack } from "./dead-letters.ts";
import { lagOverTime } from "./lag-over-time.ts";
import { currentSample, SAMPLE_SECONDS } from "./offset-history.ts";
import { readMessages, type Start } from "./read-messages.ts";

/** Messages on one page, and characters shown of a long message. */
const SHOWN_MESSAGES = 50;
const SHOWN_CHARACTERS = 2000;
const SHOWN_SECONDS = 3600;
const SHOWN_PARTITIONS = 50;
/** Default limit for topics and for consumer groups. */
const SHOWN_NAMES = 100;
const MAX_ACTION_BYTES = 10_000;

/** The console's routes for topics and messages. */
export function queueRoutes(
  client: NodeClient,
  login: Login,
  isAdmin: (identity: AuthIdentity) => boolean,
): [string, Route][] {
  const route = {
    ...guarded(login, isAdmin, "GET", (query) => showQueue(query, client)),
    ...guarded(login, isAdmin, "POST", (query) => act(query, client)),
  };
  return [["/console/queue/", route]];
}

async function showQueue({ rest, parameters }: Query, client: NodeClient): Promise<HttpResponse> {
  const topic = keyOf(rest);
  const given = new Parameters(parameters);
  if (topic === "") {
    const wanted = {
      find: given.text("find") ?? "",
      topics: given.integer("topics") ?? SHOWN_NAMES,
      consumers: given.integer("consumers") ?? SHOWN_NAMES,
    };
    given.finish();
    return jsonResponse(200, await describeQueue(client, wanted));
  }
  const partition = given.integer("partition");
  const offset = given.integer("offset");
  const timestampMs = given.integer("time");
  const from = given.integer("from");
  const wantsLag = given.flag("lag");
  given.finish();
  const { entry } = await new TopicAdmin(client.raft).get(topic);
  if (wantsLag) {
    return jsonResponse(200, await showLag(client, topic, entry.groups));
  }
  if (partition === null) {
    return jsonResponse(200, await showTopic(client, entry.groups, from));
  }
  const groupId = entry.groups[partition];
  if (groupId === undefined) {
    throw new HttpError("DT_HTTP_REQUEST", `${topic} has no partition ${partition}`);
  }
  const summary = await describePartition(client.raft, groupId);
  const start = timestampMs === null ? { offset: startOf(summary, offset) } : { timestampMs };
  const mq = new MqClient(client.raft);
  const messages = await readMessages(mq, topic, partition, start, countFrom(summary, start));
  return jsonResponse(200, { ...summary, messages: messages.map(show) } satisfies Messages);
}

/** The summary includes all previously acknowledged messages. */
function describePartition(raft: RaftClient, groupId: number): Promise<PartitionSummary> {
  const options = { idempotent: true };
  return raft.call(MqCommand.describe, groupId, () => {}, null, decodeSummary, options);
}

/** Returns a page of partitions. With null, returns the first page that has messages. */
async function showTopic(
  client: NodeClient,
  groupIds: readonly number[],
  from: number | null,
): Promise<TopicView> {
  const asked = groupIds.slice(from ?? 0, from === null ? undefined : from + SHOWN_PARTITIONS);
  const { summaries, workQueues } = await askPartitions(client, asked, groupIds);
  const found = asked.map((groupId) => summaries.get(groupId) ?? null);
  const first = found.findIndex((each) => each !== null && each.nextOffset > each.startOffset);
  const skipped =
    from === null ? Math.floor(Math.max(0, first) / SHOWN_PARTITIONS) * SHOWN_PARTITIONS : 0;
  return {
    partitionCount: groupIds.length,
    from: from ?? skipped,
    partitions: found.slice(skipped, skipped + SHOWN_PARTITIONS),
    workQueues,
  };
}

/** Without an offset, starts at the latest messages. */
function startOf({ startOffset, nextOffset }: PartitionSummary, offset: number | null): number {
  return Math.max(startOffset, offset ?? nextOffset - SHOWN_MESSAGES);
}

function countFrom({ nextOffset }: PartitionSummary, start: Start): number {
  return Math.min(SHOWN_MESSAGES, "offset" in start ? nextOffset - start.offset : nextOffset);
}

interface WantedNames {
  /** A substring of the name of a topic or consumer group. */
  readonly find: string;
  /** The limit for each list. */
  readonly topics: number;
  readonly consumers: number;
}

async function describeQueue(client: NodeClient, wanted: WantedNames): Promise<Queue> {
  const text = wanted.find.trim().toLowerCase();
  const [{ topics, hasMore }, groups] = await Promise.all([
    new TopicAdmin(client.raft).find(text, wanted.topics),
    listConsumers(client),
  ]);
  const found = groups.filter((consumer) =>
    [consumer.group, ...consumer.topics].some((name) => name.toLowerCase().includes(text)),
  );
  return {
    topics: topics.map(({ name, entry, wantedReplicas }) =>
      entry instanceof MqError
        ? { name, problem: entry.message }
        : {
            name,
            partitions: entry.groups.length,
            replicas: entry.replicas,
            wantedReplicas: wantedReplicas ?? entry.replicas,
            state: entry.state,
          },
    ),
    hasMoreTopics: hasMore,
    consumers: furthestBehind(found, wanted.consumers),
    consumerCount: found.length,
  };
}

async function showLag(
  { known, raft }: NodeClient,
  topic: string,
  groupIds: readonly number[],
): Promise<LagHistory> {
  const views = await askEach({ raft }, known.members, (monitor) =>
    monitor.look({ topic, partitionGroups: [...groupIds] }),
  );
  const now = currentSample();
  const series = views.flatMap((view) => view?.offsets ?? []);
  return lagOverTime(series, groupIds, now - SHOWN_SECONDS / SAMPLE_SECONDS, now);
}

const ACTION = z.strictObject({
  action: z.literal("sendBack"),
  partition: z.int().min(0),
  offset: z.int().min(0),
  count: z.int().min(1).max(SHOWN_MESSAGES),
});

async function act(query: Query, { raft }: NodeClient): Promise<HttpResponse> {
  const tooLarge = (): Error => new HttpError("DT_HTTP_REQUEST", "the request body is too large");
  const body = await readBody(query, MAX_ACTION_BYTES, tooLarge);
  const { partition, offset, count } = parseBody(ACTION, body);
  const sent = await sendBack(new MqClient(raft), keyOf(query.rest), partition, offset, count);
  return jsonResponse(200, { sent });
}

function show(message: ReceivedMessage): Message {
  const { offset, timestampMs, key, value, headers } = message;
  return {
    offset,
    timestampMs,
    key: textOf(key),
    value: textOf(value),
    headers: Object.entries(headers).map(([name, header]) => [name, textOf(header)]),
    origin: originOf(message),
  };
}

function textOf(bytes: Buffer | null): string | null {
  if (bytes === null) {
    return null;
  }
  if (!isUtf8(bytes)) {
    return `${bytes.length} bytes of binary data`;
  }
  const text = bytes.toString("utf8");
  const rest = text.length - SHOWN_CHARACTERS;
  return rest > 0 ? `${text.slice(0, SHOWN_CHARACTERS)}… and ${rest} more characters` : text;
}
