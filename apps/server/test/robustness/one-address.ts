import { Socket } from "node:net";
import type { ConnectionOptions } from "node:tls";
import { onTestFinished } from "vitest";
import type { Cluster, ClusterNode } from "../../src/index.ts";
import { startBalancer } from "../balancer.ts";

/** A TLS client that expects this server name is outside the cluster's network. */
export const OUTSIDE_NAME = "localhost";

/** A port from `freePorts` does not stay closed, because a joining node takes the next free one. */
export const CLOSED_PORT = 1;

/** The nodes that fail the health check of their load balancer. */
export const UNHEALTHY: WeakSet<ClusterNode> = new WeakSet();

/** Starts a round-robin load balancer, and resolves with its address. Clients outside cannot connect to a node directly. */
export async function hideBehindBalancer({ nodes }: Cluster): Promise<string> {
  const connect = Reflect.get(Socket.prototype, "connect") as (...args: unknown[]) => Socket;
  function filtered(this: Socket, ...args: unknown[]): Socket {
    const [options] = args.flat() as [ConnectionOptions];
    if (options.servername === OUTSIDE_NAME && nodes.some(({ port }) => port === options.port)) {
      options.port = CLOSED_PORT;
    }
    return connect.apply(this, args);
  }
  // A spy would keep every socket of a long run.
  Socket.prototype.connect = filtered;
  onTestFinished(() => void (Socket.prototype.connect = connect));
  let count = 0;
  const choose = (): number => {
    const healthy = nodes.filter((node) => !UNHEALTHY.has(node));
    return healthy[count++ % healthy.length]?.port ?? 0;
  };
  return `127.0.0.1:${await startBalancer(choose)}`;
}
