import { tryParseJson } from "@dt/codec/internal";
import type { Member } from "@dt/raft";
import * as z from "zod";

/** The addresses of a node's other client ports, by the port's name. */
export type Advertised = Readonly<Record<string, Pick<Member, "host" | "port"> | undefined>>;

const ADDRESS = z.object({ host: z.string(), port: z.int() });
const ENTRY = ADDRESS.extend({ ports: z.record(z.string(), ADDRESS) });

export function advertisedKey(nodeId: number): string {
  return `advertised/node-${nodeId}`;
}

/** Empty for a node without such ports. */
export function encodeAdvertised({ host, port }: Member, ports: Advertised): string {
  return Object.values(ports).some(Boolean) ? JSON.stringify({ host, port, ports }) : "";
}

/** Ignores what a node at another address stored under the member's id, as before a restore or a replacement. */
export function decodeAdvertised({ host, port }: Member, value: Buffer): Advertised | null {
  const { data } = ENTRY.safeParse(tryParseJson(value));
  return data?.host === host && data.port === port ? data.ports : null;
}
