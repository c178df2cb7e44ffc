import { connect, type IncomingHttpHeaders } from "node:http2";
import { onTestFinished } from "vitest";

/** Watches a key and requires a leader, as etcdctl does. Resolves with the error that ends the watch. */
export function watchWithLeader(
  address: string,
  onResponse: () => void = () => {},
): Promise<string> {
  const session = connect(`http://${address}`).on("error", () => {});
  onTestFinished(() => session.destroy());
  return new Promise((resolve) => {
    const stream = session.request({
      ":method": "POST",
      ":path": "/etcdserverpb.Watch/Watch",
      "content-type": "application/grpc",
      hasleader: "true",
    });
    const notify = ({ "grpc-message": message }: IncomingHttpHeaders): void => {
      if (message !== undefined) {
        resolve(String(message));
      }
    };
    stream.on("response", notify).on("trailers", notify);
    stream.on("data", onResponse).on("error", () => {});
    stream.write(Buffer.from("00000000080a060a0161120100", "hex"));
  });
}
