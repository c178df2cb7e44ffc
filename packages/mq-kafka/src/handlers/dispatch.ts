import { ErrorCode } from "../protocol/error-code.ts";
import { changeAcls, describeAcls } from "./acls.ts";
import { alterConfigs, describeConfigs } from "./configs.ts";
import { fetch } from "./fetch.ts";
import {
  deleteGroups,
  describeGroups,
  findCoordinator,
  heartbeat,
  joinGroup,
  leaveGroup,
  listGroups,
  offsetCommit,
  offsetFetch,
  syncGroup,
} from "./groups.ts";
import type { Caller, Handler, Origin } from "./handler.ts";
import { saslAuthenticate, saslHandshake } from "./login.ts";
import { createPartitions, deleteRecords } from "./partitions.ts";
import { produce } from "./produce.ts";
import { alterQuotas, describeQuotas } from "./quotas.ts";
import { createTopics, deleteTopics, initProducerId, listOffsets, metadata } from "./topics.ts";
import type { KafkaHost, KafkaPeer } from "../kafka-host.ts";
import { Apis, findApi, type Api, type ApiName } from "../protocol/apis.ts";
import { MessageReader } from "../protocol/message-reader.ts";
import { MessageWriter } from "../protocol/message-writer.ts";
import { ProtocolError } from "../protocol/protocol-error.ts";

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
  apiVersions: () => VERSIONS,
  createTopics,
  deleteTopics,
  initProducerId,
  saslAuthenticate,
  deleteRecords,
  describeAcls,
  createAcls: changeAcls,
  deleteAcls: changeAcls,
  describeConfigs,
  alterConfigs,
  createPartitions,
  deleteGroups,
  incrementalAlterConfigs: alterConfigs,
  describeQuotas,
  alterQuotas,
};

/** The requests that are allowed before authentication. */
const OPEN: ReadonlySet<ApiName> = new Set(["apiVersions", "saslHandshake", "saslAuthenticate"]);
const ANONYMOUS: KafkaPeer = { identity: { kind: "anonymous", name: "" }, address: "" };

const VERSIONS = {
  errorCode: ErrorCode.none,
  apiKeys: Object.values(Apis).map(({ key, first, last }) => ({
    apiKey: key,
    minVersion: first,
    maxVersion: last,
  })),
};

/**
 * Handles one request. `frame` excludes the length prefix. Resolves with null if no response is
 * expected, and rejects with a ProtocolError.
 */
export async function dispatch(
  host: KafkaHost,
  frame: Buffer,
  origin: Origin,
): Promise<readonly Buffer[] | null> {
  const { login } = origin;
  if (login.isRaw) {
    return login.rawStep(frame);
  }
  if (frame.length < 8) {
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
    return encode(api, 0, correlation, { ...VERSIONS, errorCode: ErrorCode.unsupportedVersion });
  }
  const isFlexible = version >= api.flexible;
  const clientIdLength = frame.readInt16BE(8);
  const clientIdEnd = 10 + Math.max(0, clientIdLength);
  const reader = new MessageReader(frame, clientIdEnd, frame.length, version, isFlexible);
  if (isFlexible) {
    reader.skipTags();
  }
  const request = reader.message(api.request);
  const clientId = frame.toString("utf8", 10, clientIdEnd);
  const caller: Caller = { ...origin, peer: peer ?? ANONYMOUS, clientId, version };
  const response = await HANDLERS[name](host, request as never, caller);
  return response === null ? null : encode(api, version, correlation, response);
}

function encode(
  api: Api,
  version: number,
  correlation: number,
  response: object,
): readonly Buffer[] {
  const isFlexible = version >= api.flexible;
  const writer = new MessageWriter(version, isFlexible);
  // A placeholder for the length.
  writer.int32(0);
  writer.int32(correlation);
  if (isFlexible && api !== Apis.apiVersions) {
    writer.tags();
  }
  writer.message(api.response, response as Readonly<Record<string, unknown>>);
  const parts = writer.finish();
  const byteLength = parts.reduce((sum, part) => sum + part.length, 0);
  parts[0]?.writeInt32BE(byteLength - 4, 0);
  return parts;
}
