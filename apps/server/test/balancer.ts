import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { onTestFinished } from "vitest";

/** Starts a TCP load balancer for the test, and resolves with its port. `choose` returns the port for each new connection. */
export async function startBalancer(choose: () => number): Promise<number> {
  const balancer = createServer({ noDelay: true }, (socket) => {
    const node = connect({ host: "127.0.0.1", port: choose(), noDelay: true });
    node.on("error", () => socket.destroy()).pipe(socket);
    socket.on("error", () => node.destroy()).pipe(node);
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void balancer.close());
  await once(balancer, "listening");
  return (balancer.address() as AddressInfo).port;
}
