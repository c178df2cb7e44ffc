import { ErrorCode } from "../protocol/error-code.ts";
import { changeAcls, describeAcls } from "./admin/acls.ts";
import { alterConfigs, describeConfigs, incrementalAlterConfigs } from "./admin/configs.ts";
import { describeLogDirs } from "./admin/log-dirs.ts";
import { createPartitions, deleteRecords } from "./admin/partitions.ts";
import { alterQuotas, describeQuotas } from "./admin/quotas.ts";
import { createTopics, deleteTopics } from "./admin/topics.ts";
import { fetch } from "./fetch.ts";
import { findCoordinator } from "./groups/coordinator.ts";
import { deleteGroups, describeGroups, listGroups } from "./groups/group-admin.ts";
import {
  consumerGroupHeartbeat,
  heartbeat,
  joinGroup,
  leaveGroup,
  syncGroup,
} from "./groups/membership.ts";
import { offsetCommit, offsetDelete, offsetFetch } from "./groups/offsets.ts";
import type { Caller, Handler, Origin } from "./handler.ts";
import type { KafkaLogin } from "./kafka-login.ts";
import { offsetForLeaderEpoch } from "./leader-epochs.ts";
import { listOffsets } from "./list-offsets.ts";
import { saslAuthenticate, saslHandshake } from "./login.ts";
import { describeCluster, metadata } from "./metadata.ts";
import { countBatches, produce } from "./produce.ts";
import { initProducerId } from "./producers.ts";
import type { KafkaHost, KafkaPeer } from "../kafka-host.ts";
import { Apis, findApi, type Api, type ApiName } from "../protocol/apis.ts";
import { MAX_ELEMENTS, MessageReader } from "../protocol/message-reader.ts";
import { MessageWriter } from "../protocol/message-writer.ts";
import { ProtocolError } from "../protocol/protocol-error.ts";
import type { Field } from "../protocol/schema.ts";

const HANDLERS: Readonly<Record<ApiName, Handler>> = {
  produce,
  fetch,
  listOffsets,
  metadata,
  offsetCommit,
  offsetFetch,
  findCoordinator,
  joinGroup,
  heartbeat,
  leaveGroup,
  syncGroup,
  describeGroups,
  listGroups,
  saslHandshake,
  apiVersions,
  createTopics,
  deleteTopics,
  initProducerId,
  offsetForLeaderEpoch,
  saslAuthenticate,
  deleteRecords,
  describeAcls,
  createAcls: changeAcls,
  deleteAcls: changeAcls,
  describeConfigs,
  alterConfigs,
  createPartitions,
  deleteGroups,
  incrementalAlterConfigs,
  describeLogDirs,
  offsetDelete,
  describeCluster,
  describeQuotas,
  alterQuotas,
  consumerGroupHeartbeat,
};

/** The requests that are allowed before authentication. */
const OPEN: ReadonlySet<ApiName> = new Set(["apiVersions", "saslHandshake", "saslAuthenticate"]);
const WAITING: ReadonlySet<ApiName> = new Set(["fetch", "joinGroup", "syncGroup"]);
/** The API key, version, correlation ID and the length of the client ID. */
const HEADER_BYTES = 10;
const ANONYMOUS: KafkaPeer = { identity: { kind: "anonymous", name: "" }, address: "" };

const VERSIONS = {
  errorCode: ErrorCode.none,
  apiKeys: Object.values(Apis).map(({ key, first, last }) => ({
    apiKey: key,
    minVersion: first,
    maxVersion: last,
  })),
};

function apiVersions(
  _host: KafkaHost,
  { clientSoftwareName = "" }: { readonly clientSoftwareName?: string },
  { client }: Caller,
): object {
  client.software = clientSoftwareName;
  return VERSIONS;
}

/** A decoded request. */
export interface Request {
  /** The number of array elements and record batches. */
  readonly elementCount: number;
  /** An estimate of the heap that the strings use. */
  readonly textBytes: number;
  /** Whether the client decides how long the request waits. */
  readonly mayWait?: boolean;
  /** Resolves with the encoded response, or with null if none is expected. */
  handle(host: KafkaHost, origin: Origin): Promise<readonly Buffer[] | null>;
}

/** A request whose header is decoded. */
interface OpenRequest {
  readonly reader: MessageReader;
  readonly fields: readonly Field[];
  complete(body: Record<string, unknown>): Request;
}

/** Whether a request is allowed before authentication, and so needs no permissions. */
export function isOpenRequest(frame: Buffer, login: KafkaLogin): boolean {
  const found = frame.length < HEADER_BYTES ? null : findApi(frame.readInt16BE(0));
  return login.isRaw || (found !== null && OPEN.has(found.name));
}

/** Whether a request asks where to send others. An isolated node must respond, so that its clients leave. */
export function isRoutingRequest(frame: Buffer): boolean {
  const name = frame.length < HEADER_BYTES ? null : findApi(frame.readInt16BE(0))?.name;
  return name === "metadata" || name === "findCoordinator";
}

/** Decodes a request without its length prefix. Throws a ProtocolError, which may be a TooManyElements. */
export function decodeRequest(frame: Buffer, login: KafkaLogin, maxElements: number): Request {
  const open = decodeHeader(frame, login, maxElements);
  return "reader" in open ? open.complete(open.reader.message(open.fields)) : open;
}

/** `decodeRequest` with the highest limit, over several turns of the event loop. */
export async function decodeLargeRequest(frame: Buffer, login: KafkaLogin): Promise<Request> {
  const open = decodeHeader(frame, login, MAX_ELEMENTS);
  return "reader" in open ? open.complete(await open.reader.messagePaced(open.fields)) : open;
}

/** Returns a `Request` if the body need not be decoded. */
function decodeHeader(
  frame: Buffer,
  login: KafkaLogin,
  maxElements: number,
): OpenRequest | Request {
  if (login.isRaw) {
    return { elementCount: 0, textBytes: 0, handle: () => login.rawStep(frame) };
  }
  if (frame.length < HEADER_BYTES) {
    throw new ProtocolError(`a request of ${frame.length} bytes is too short`);
  }
  const key = frame.readInt16BE(0);
  const version = frame.readInt16BE(2);
  const correlation = frame.readInt32BE(4);
  const found = findApi(key);
  if (found === null) {
    throw new ProtocolError(`API key ${key} is not supported`);
  }
  const { name, api } = found;
  const { peer } = login;
  if (peer === null && !OPEN.has(name)) {
    throw new ProtocolError(`${api.name} requires authentication`);
  }
  if (version < api.first || version > api.last) {
    if (name !== "apiVersions") {
      throw new ProtocolError(`version ${version} of ${api.name} is not supported`);
    }
    // Respond in version 0, which every client can parse.
    const response = { ...VERSIONS, errorCode: ErrorCode.unsupportedVersion };
    return { elementCount: 0, textBytes: 0, handle: () => encode(api, 0, correlation, response) };
  }
  const isFlexible = version >= api.flexible;
  const clientIdLength = frame.readInt16BE(8);
  const clientIdEnd = HEADER_BYTES + Math.max(0, clientIdLength);
  const reader = new MessageReader(
    frame,
    clientIdEnd,
    frame.length,
    version,
    isFlexible,
    maxElements,
  );
  if (isFlexible) {
    reader.skipTags();
  }
  const complete = (request: Record<string, unknown>): Request => {
    if (name === "produce") {
      reader.count(countBatches(request as never, maxElements));
    }
    const clientId = frame.toString("utf8", HEADER_BYTES, clientIdEnd);
    return {
      elementCount: reader.elementCount,
      textBytes: reader.textBytes,
      mayWait: WAITING.has(name),
      handle: async (host, origin) => {
        const caller: Caller = { ...origin, peer: peer ?? ANONYMOUS, clientId, version };
        const response = await HANDLERS[name](host, request as never, caller);
        return response === null ? null : encode(api, version, correlation, response);
      },
    };
  };
  return { reader, fields: api.request, complete };
}

async function encode(
  api: Api,
  version: number,
  correlation: number,
  response: object,
): Promise<readonly Buffer[]> {
  const isFlexible = version >= api.flexible;
  const writer = new MessageWriter(version, isFlexible);
  // A placeholder for the length.
  writer.int32(0);
  writer.int32(correlation);
  if (isFlexible && api !== Apis.apiVersions) {
    writer.tags();
  }
  writer.message(api.response, response as Readonly<Record<string, unknown>>);
  const parts = await writer.finish();
  const byteLength = parts.reduce((sum, part) => sum + part.length, 0);
  parts[0]?.writeInt32BE(byteLength - 4, 0);
  return parts;
}
