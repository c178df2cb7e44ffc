// A node of `dt bench service`.
import { announce } from "../harness/announce.ts";
import { type CountersOptions, serveByHand, serveTyped, serveWithLayer } from "./counters.ts";

const options = JSON.parse(process.argv[2] ?? "") as CountersOptions;
await { service: serveWithLayer, typed: serveTyped, handWritten: serveByHand }[options.style](
  options,
);
announce(options.nodeId);
