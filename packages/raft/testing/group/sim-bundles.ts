import { ByteWriter } from "@dt/codec";
import type { BundleLink } from "../../src/node/cruise/bundle-link.ts";
import type { CruisingGroups } from "../../src/node/cruise/cruising-groups.ts";
import {
  decodeBundle,
  decodeBundleReply,
  encodeBundle,
  encodeBundleReply,
} from "../../src/transport/bundle-codec.ts";
import { ensure } from "../sim/sim-failure.ts";
import type { SimNetwork } from "../sim/sim-network.ts";

/** Runs `part` in the process of a node, if it has one. */
export type InProcess = (nodeId: number, part: (groups: CruisingGroups) => void) => void;

/** Carries bundles and their replies over a simulated network, as bytes. */
export class SimBundles {
  /** Bundles that their receiver has stored, and those that it has refused. */
  readonly counts = { stored: 0, refused: 0 };
  readonly #network: SimNetwork;
  readonly #inProcess: InProcess;

  constructor(network: SimNetwork, inProcess: InProcess) {
    this.#network = network;
    this.#inProcess = inProcess;
  }

  linkOf(from: number): BundleLink {
    return {
      knowsBundles: (to) => !this.#network.isCut(from, to),
      sendBundle: (to, bundle) => {
        const sent = overWire(encodeBundle, decodeBundle, bundle);
        this.#carry(from, to, (groups) => groups.onBundle(from, sent));
        return true;
      },
      sendBundleReply: (to, reply) => {
        const sent = overWire(encodeBundleReply, decodeBundleReply, reply);
        this.counts[reply.refused.length === 0 ? "stored" : "refused"]++;
        this.#carry(from, to, (groups) => groups.onReply(from, sent));
      },
    };
  }

  #carry(from: number, to: number, arrive: (groups: CruisingGroups) => void): void {
    this.#network.carry(from, to, () => this.#inProcess(to, arrive));
  }
}

function overWire<T>(
  encode: (writer: ByteWriter, value: T) => void,
  decode: (buf: Buffer, start: number, end: number) => T | null,
  value: T,
): T {
  const writer = new ByteWriter();
  encode(writer, value);
  const decoded = decode(Buffer.from(writer.buf.subarray(0, writer.pos)), 0, writer.pos);
  ensure(decoded !== null, "bundle", "a bundle or its reply does not survive its encoding");
  return decoded;
}
