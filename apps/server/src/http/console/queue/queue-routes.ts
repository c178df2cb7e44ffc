import { nameOf, type NodeClient } from "@dt/cluster/internal";
import type {
  Consumer,
  LagHistory,
  Message,
  Messages,
  Queue,
  TopicView,
} from "@dt/console/answers";
import { MqClient, MqCommand, MqError, type PartitionSummary, type ReceivedMessage } from "@dt/mq";
import { TopicAdmin } from "@dt/mq/broker";
import type { RaftClient } from "@dt/raft";
import { z } from "zod";
import { decodeSummary } from "@dt/mq/internal";
import { HttpError } from "../../http-error.ts";
import { Parameters } from "../../parameters.ts";
import { readBody } from "../../read-body.ts";
import { jsonResponse, type HttpResponse } from "../../response.ts";
import type { Query, Route } from "../../route.ts";
import { takeKey } from "../../tree/key-path.ts";
import type { Admission, Admitted } from "../admission.ts";
import { askEach } from "../ask-nodes.ts";
import { parseBody } from "../parse-body.ts";
import { askPartitions, askWorkQueues } from "./ask-partitions.ts";
import { furthestBehind, listConsumers } from "./consumers.ts";
import { originOf, sendBack } from "./dead-letters.ts";
import { lagOverTime } from "./lag-over-time.ts";
import { currentSample, SAMPLE_SECONDS } from "./offset-history.ts";
import { readLatest, readMessages } from "./read-messages.ts";
import { isCut, SHOWN_CHARACTERS, textOf } from "./shown-text.ts";

const SHOWN_MESSAGES = 50;
const SHOWN_SECONDS = 3600;
const SHOWN_PARTITIONS = 50;
/** Default limit for topics and for consumer groups. */
const SHOWN_NAMES = 100;
const MAX_ACTION_BYTES = 10_000;

/** The console's routes for topics and messages. */
export function queueRoutes(client: NodeClient, admission: Admission): [string, Route][] {
  const route: Route = {
    GET: async (query) => showQueue(query, client, await admission.admit(query.request)),
    POST: async (query) => act(query, client, await admission.admit(query.request)),
  };
  return [["/console/queue/", route]];
}

/** Throws DT_HTTP_DENIED. */
export function checkTopic(
  { acl, caller }: Admitted,
  right: "read" | "write" | "admin",
  topic: string,
): void {
  if (!acl.guard.allowsTopic(caller, right, topic)) {
    throw new HttpError(
      "DT_HTTP_DENIED",
      `this requires ${right} permission on the topic ${topic}, which ${nameOf(caller.identity)} lacks`,
    );
  }
}

/** A consumer group requires permission on all its topics. */
async function visibleConsumers(client: NodeClient, user: Admitted): Promise<Consumer[]> {
  return (await listConsumers(client)).filter(({ topics }) =>
    (topics.length === 0 ? [""] : topics).every((topic) => user.mayReadTopic(topic)),
  );
}

async function showQueue(query: Query, client: NodeClient, user: Admitted): Promise<HttpResponse> {
  const topic = takeKey(query);
  const given = new Parameters(query.parameters);
  if (topic === "") {
    const wanted = {
      find: given.text("find") ?? "",
      topics: given.integer("topics") ?? SHOWN_NAMES,
      consumers: given.integer("consumers") ?? SHOWN_NAMES,
    };
    given.finish();
    return jsonResponse(200, await describeQueue(client, user, wanted));
  }
  const partition = given.integer("partition");
  const offset = given.integer("offset");
  const timestampMs = given.integer("time");
  const before = given.integer("before");
  const isWhole = given.flag("whole");
  const from = given.integer("from");
  const wantsLag = given.flag("lag");
  given.finish();
  checkTopic(user, "read", topic);
  const { entry } = await new TopicAdmin(client.raft).get(topic);
  if (wantsLag) {
    const lag = await showLag(client, topic, entry.groups);
    if (user.mayReadTopic("")) {
      return jsonResponse(200, lag);
    }
    const visible = new Set((await visibleConsumers(client, user)).map(({ group }) => group));
    return jsonResponse(200, {
      ...lag,
      consumers: lag.consumers.filter(({ group }) => visible.has(group)),
    });
  }
  if (partition === null) {
    const view = await showTopic(client, topic, entry.groups, from);
    return jsonResponse(200, { ...view, cleanup: cleanupOf(entry) } satisfies TopicView);
  }
  const groupId = entry.groups[partition];
  if (groupId === undefined) {
    throw new HttpError("DT_HTTP_REQUEST", `${topic} has no partition ${partition}`);
  }
  const summary = await describePartition(client.raft, groupId);
  const start =
    timestampMs === null ? { offset: Math.max(summary.startOffset, offset ?? 0) } : { timestampMs };
  const mq = new MqClient(client.raft);
  const earlier = { ...summary, nextOffset: Math.min(summary.nextOffset, before ?? Infinity) };
  const found =
    offset === null && timestampMs === null
      ? await readLatest(mq, topic, partition, earlier, SHOWN_MESSAGES)
      : await readMessages(
          mq,
          topic,
          partition,
          start,
          summary.nextOffset,
          isWhole ? 1 : SHOWN_MESSAGES,
        );
  const messages = found.map((each) =>
    show(each, isWhole && found.length === 1 ? Infinity : SHOWN_CHARACTERS),
  );
  return jsonResponse(200, { ...summary, messages } satisfies Messages);
}

/** The summary includes all previously acknowledged messages. */
function describePartition(raft: RaftClient, groupId: number): Promise<PartitionSummary> {
  const options = { idempotent: true };
  return raft.call(MqCommand.describe, groupId, () => {}, null, decodeSummary, options);
}

/** Returns a page of partitions. With null, returns the first page that has messages. */
async function showTopic(
  client: NodeClient,
  name: string,
  groupIds: readonly number[],
  from: number | null,
): Promise<Omit<TopicView, "cleanup">> {
  const asked = groupIds.slice(from ?? 0, from === null ? undefined : from + SHOWN_PARTITIONS);
  const [summaries, workQueues] = await Promise.all([
    askPartitions(client, asked),
    askWorkQueues(client, [{ name, groupIds }]),
  ]);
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

function cleanupOf({
  options,
}: {
  readonly options: Readonly<Record<string, string | number | null>>;
}): string {
  return String(options["cleanup"] ?? "delete");
}

interface WantedNames {
  /** A substring of the name of a topic or consumer group. */
  readonly find: string;
  /** The limit for each list. */
  readonly topics: number;
  readonly consumers: number;
}

async function describeQueue(
  client: NodeClient,
  user: Admitted,
  wanted: WantedNames,
): Promise<Queue> {
  const text = wanted.find.trim().toLowerCase();
  const [page, groups] = await Promise.all([
    new TopicAdmin(client.raft).find(text, user.mayReadTopic("") ? wanted.topics : Infinity),
    visibleConsumers(client, user),
  ]);
  const readable = page.topics.filter(({ name }) => user.mayReadTopic(name));
  const topics = readable.slice(0, wanted.topics);
  const workQueues = await askWorkQueues(
    client,
    topics.flatMap(({ name, entry }) =>
      entry instanceof MqError ? [] : [{ name, groupIds: entry.groups }],
    ),
  );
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
            cleanup: cleanupOf(entry),
          },
    ),
    hasMoreTopics: page.hasMore || readable.length > topics.length,
    workQueues,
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
  /** Number of offsets, including gaps. At most one page of messages is sent. */
  count: z.int().min(1),
});

async function act(query: Query, client: NodeClient, user: Admitted): Promise<HttpResponse> {
  const tooLarge = (): Error => new HttpError("DT_HTTP_REQUEST", "the request body is too large");
  const body = await readBody(query, MAX_ACTION_BYTES, tooLarge);
  const { partition, offset, count } = parseBody(ACTION, body);
  const topic = takeKey(query);
  // The dead-letter topic records the retries.
  checkTopic(user, "write", topic);
  const mq = new MqClient(client.onBehalfOf(user.caller).raft);
  const letters = await readMessages(
    mq,
    topic,
    partition,
    { offset },
    offset + count,
    SHOWN_MESSAGES,
  );
  for (const origin of letters.flatMap((letter) => originOf(letter) ?? [])) {
    checkTopic(user, "write", origin);
  }
  const sent = await sendBack(mq, topic, partition, letters, user);
  return jsonResponse(200, { sent });
}

function show(message: ReceivedMessage, maxLength: number): Message {
  const { offset, timestampMs, key, value, headers } = message;
  return {
    offset,
    timestampMs,
    key: textOf(key, maxLength),
    value: textOf(value, maxLength),
    headers: Object.entries(headers).map(([name, header]) => [name, textOf(header, maxLength)]),
    origin: originOf(message),
    isCut: [key, value, ...Object.values(headers)].some((bytes) => isCut(bytes, maxLength)),
  };
}
