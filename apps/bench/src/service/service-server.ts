// A node of `dt bench service`.
import { announce } from "../harness/announce.ts";
import { type CountersOptions, serveByHand, serveWithLayer } from "./counters.ts";

const options = JSON.parse(process.argv[2] ?? "") as CountersOptions;
await (options.isHandWritten ? serveByHand : serveWithLayer)(options);
announce(options.nodeId);
