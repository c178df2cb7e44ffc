import { join } from "node:path";
import type { Logger, Member, RaftGroup, RaftServer } from "@dt/raft";
import type { DataDirectory } from "@dt/raft-log-file";
import { readText, writeText } from "@dt/raft-log-file/internal";
import { formatAddress, type HostPort } from "../address.ts";
import { ADDRESSES_COMMAND } from "../commands.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { hasMoved, withAddresses } from "../metadata/next-members.ts";
import type { NodeClient } from "./node-client.ts";
import { MEMBERS } from "./stored-members.ts";
import * as z from "zod";

const CHECK_MS = 250;
const REPORT_LASTS_MS = 2000;
const NAME = "moved.json";
/** A node's new address, and the voters as it knew them when it first ran there. */
const MOVE = z.object({ to: z.string(), voters: MEMBERS });
/** The members that the sender is connected to, and the addresses that it asks the leader to store. */
const REPORT = z.object({ reached: MEMBERS, wanted: MEMBERS });

/** Whether the node has ever run at another address than its stored one. */
export async function hasRecordedMove({ fileSystem, path }: DataDirectory): Promise<boolean> {
  return (await readText(fileSystem, join(path, NAME))) !== null;
}

interface AddressChangeParts {
  readonly raft: RaftServer;
  readonly client: NodeClient;
  readonly directory: DataDirectory;
  readonly logger: Logger;
  readonly seeds: readonly HostPort[];
  /** The members until the config group is open. */
  readonly lastKnown: readonly Member[];
}

/**
 * Finds the other nodes after the cluster has moved, and stores the new addresses in the config group. A node asks for that only if
 * most voters have moved, so a cluster that stays in place never stores the address of a copy.
 */
export class AddressChange {
  readonly #parts: AddressChangeParts;
  readonly #timer = setInterval(() => void this.check(), CHECK_MS).unref();
  readonly #reports = new Map<number, z.infer<typeof REPORT> & { atMs: number }>();
  #formerVoters: Promise<readonly Member[]> | null = null;
  /** The endpoints of `client`, if this node has moved away from its own one among them. */
  #clientMembers: readonly Member[] | null = null;
  #isStoring = false;

  constructor(parts: AddressChangeParts) {
    this.#parts = parts;
    const { raft, seeds } = parts;
    raft.transport.links.candidates = (id) => {
      const isMoved = hasMoved(raft.advertised, this.#stored);
      const named = isMoved ? [...this.#heard("reached"), ...raft.members] : [];
      const ofNode = named.filter(({ nodeId }) => nodeId === id);
      return [...ofNode, ...(isMoved ? seeds : []).map((seed) => ({ ...seed, nodeId: id }))];
    };
    raft.rpc.commands.on(ADDRESSES_COMMAND, (request, body, start, end) => {
      const from = raft.transport.senderOf(request);
      if (this.#stored.some(({ nodeId }) => nodeId === from)) {
        const report = REPORT.parse(JSON.parse(body.toString("utf8", start, end)));
        this.#reports.set(from, { ...report, atMs: performance.now() });
      }
    });
  }

  /** Never rejects. */
  async check(): Promise<void> {
    const { raft, client, logger, lastKnown } = this.#parts;
    const { advertised: own, transport } = raft;
    const group = raft.group(CONFIG_GROUP_ID);
    if (group === null) {
      return;
    }
    const { members, index, voters: ids } = group.configuration;
    const reached = transport.links.reached();
    const wanted: Member[] = [];
    // The initial members come from the options, so they already have the new addresses.
    if (index === 0 && hasMoved(own, lastKnown)) {
      await (this.#formerVoters ??= this.#recordMove(lastKnown));
    }
    if (hasMoved(own, members)) {
      this.#formerVoters ??= this.#recordMove(members.filter(({ nodeId }) => ids.includes(nodeId)));
      const voters = await this.#formerVoters;
      const moved = [own, ...reached].filter((each) => hasMoved(each, voters));
      const isReached = this.#heard("reached").some(
        (each) => each.nodeId === own.nodeId && !hasMoved(each, [own]),
      );
      wanted.push(...(isReached && 2 * moved.length > voters.length ? [own] : []));
      this.#clientMembers ??= members.length > 1 ? members : null;
    }
    if (this.#clientMembers?.some((each) => hasMoved(each, members)) === true) {
      this.#clientMembers = members;
      client.reload();
    }
    for (const { nodeId } of reached.filter(
      (each) => wanted.length > 0 || hasMoved(each, members),
    )) {
      const report = Buffer.from(JSON.stringify({ reached, wanted }));
      transport.links
        .to(nodeId)
        ?.urgent.oneWay(ADDRESSES_COMMAND, 0, (writer, bytes) => writer.bytes(bytes), report);
    }
    if (group.leader()?.nodeId === own.nodeId && !this.#isStoring) {
      this.#isStoring = true;
      await this.#store(group, [...wanted, ...this.#heard("wanted")]).catch((err: unknown) =>
        logger.warn({ err }, "failed to store new addresses, retrying"),
      );
      this.#isStoring = false;
    }
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await this.#formerVoters;
  }

  get #stored(): readonly Member[] {
    return this.#parts.raft.group(CONFIG_GROUP_ID)?.configuration.members ?? this.#parts.lastKnown;
  }

  #heard(list: "reached" | "wanted"): Member[] {
    const sinceMs = performance.now() - REPORT_LASTS_MS;
    return [...this.#reports.values()].flatMap((each) => (each.atMs > sinceMs ? each[list] : []));
  }

  /** The log can get the new addresses of the others before this node's, and the node can restart in between. */
  async #recordMove(voters: readonly Member[]): Promise<readonly Member[]> {
    const { raft, directory, logger } = this.#parts;
    const [path, to] = [join(directory.path, NAME), formatAddress(raft.advertised)];
    try {
      const text = await readText(directory.fileSystem, path);
      const earlier = text === null ? null : MOVE.parse(JSON.parse(text));
      if (earlier?.to === to) {
        return earlier.voters;
      }
      await writeText(directory.fileSystem, path, JSON.stringify({ to, voters }));
    } catch (err) {
      logger.warn({ err }, `cannot use ${NAME}`);
    }
    return voters;
  }

  async #store(group: RaftGroup<never>, wanted: readonly Member[]): Promise<void> {
    const { members, voters, observers, nextVoters } = group.configuration;
    const moved = withAddresses(members, wanted).filter((each) => hasMoved(each, members));
    if (moved.length > 0 && nextVoters.length === 0) {
      const among = (ids: readonly number[]): Member[] =>
        moved.filter(({ nodeId }) => ids.includes(nodeId));
      const only = moved.map(({ nodeId }) => nodeId);
      await group.changeMembers({ voters: among(voters), observers: among(observers) }, { only });
      this.#parts.logger.info({ moved }, "stored new addresses");
    }
  }
}
