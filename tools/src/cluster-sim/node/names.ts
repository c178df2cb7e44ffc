import type { LookupFunction } from "node:net";
import { current } from "../runtime/context.ts";
import { systemError } from "../runtime/system-error.ts";

/** `dns.lookup`. A slow lookup occupies a thread, so later ones can wait for it. */
export const lookup: LookupFunction = (name, options, done) => {
  const process = current();
  const {
    world: { network },
    lookups,
  } = process;
  const begin = (): void => {
    const balanced = network.balancers.get(name)?.();
    const host = balanced
      ? network.random.pick(balanced)
      : network.hosts.find((each) => each.name === name || each.address === name);
    const { delayMs, error } = host?.lookup ?? { delayMs: 0 };
    process.after(delayMs + network.latencyMs(), () => {
      lookups.splice(lookups.indexOf(begin), 1);
      lookups[process.lookupThreads - 1]?.();
      if (host === undefined || error !== undefined) {
        done(systemError(error ?? "ENOTFOUND", name), []);
      } else {
        const all = (network.listsAllAddresses && balanced ? balanced : [host]).map(
          ({ address }) => ({ address, family: 4 }),
        );
        done(null, options.all === true ? all : host.address, 4);
      }
    });
  };
  if (lookups.push(begin) <= process.lookupThreads) {
    begin();
  }
};

/** `dns.Resolver`. A query needs no thread. */
export class Resolver {
  readonly #timeoutMs: number;

  constructor({ timeout }: { readonly timeout: number }) {
    this.#timeoutMs = timeout;
  }

  resolve4(name: string, done: (error: Error | null) => void): void {
    const process = current();
    const host = process.world.network.hosts.find((each) => each.name === name);
    const { delayMs, error } = host?.lookup ?? { delayMs: 0, error: "ENOTFOUND" };
    const code = delayMs > this.#timeoutMs ? "ETIMEOUT" : error;
    process.after(Math.min(delayMs, this.#timeoutMs), () =>
      done(code === undefined ? null : systemError(code, name)),
    );
  }
}
