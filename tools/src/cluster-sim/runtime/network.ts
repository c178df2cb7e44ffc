import type { SimRandom } from "@dt/raft/testing";

/** What the network knows of a host. */
interface Host {
  readonly name: string;
  readonly address: string;
  /** How long it takes to look up the name, and the code of the error if that fails. */
  readonly lookup: { readonly delayMs: number; readonly error?: string };
}

/** The condition of a link in one direction. */
export interface Link {
  readonly delayMs: number;
  readonly bytesPerMs: number;
  /** Larger packets are lost. With -1, all are. */
  readonly maxPacketBytes: number;
}

export type Route = (from: Host, to: Host) => boolean;

const HEALTHY: Link = { delayMs: 0, bytesPerMs: Infinity, maxPacketBytes: Infinity };
export const CUT: Partial<Link> = { maxPacketBytes: -1 };

/** The hosts and the links between them. */
export class Network {
  readonly hosts: Host[] = [];
  /** The hosts behind each load balancer, by its name. */
  readonly balancers: Map<string, () => readonly Host[]> = new Map();
  /** The name of a load balancer resolves to all its hosts in order, instead of a random one. */
  listsAllAddresses = false;
  readonly random: SimRandom;
  readonly #usualMs: number;
  readonly #impairments = new Set<{ route: Route; link: Partial<Link> }>();

  constructor(random: SimRandom) {
    this.random = random;
    this.#usualMs = this.random.pick([0.2, 1, 5]);
  }

  latencyMs(): number {
    return this.#usualMs * this.random.between(0.5, this.random.chance(0.01) ? 20 : 1.5);
  }

  /** Changes the links of a route until the result is called. */
  impair(route: Route, link: Partial<Link>): () => void {
    const impairment = { route, link };
    this.#impairments.add(impairment);
    return () => void this.#impairments.delete(impairment);
  }

  link(from: Host, to: Host): Link {
    let result = HEALTHY;
    for (const { route, link } of this.#impairments) {
      result = from !== to && route(from, to) ? { ...result, ...link } : result;
    }
    return result;
  }
}

/** Both directions between `some` hosts and those `others` that are not among them. */
export function between(some: readonly Host[], others: readonly Host[]): Route {
  const leaves: Route = (from, to) =>
    some.includes(from) && others.includes(to) && !some.includes(to);
  return (from, to) => leaves(from, to) || leaves(to, from);
}
