import { serve } from "dt/service";
import { Seats } from "./seats.ts";

const [members = "", id] = process.argv.slice(2);
const node = await serve(Seats, {
  members,
  nodeId: Number(id),
  dataDir: `data/${id}`,
});
process.once("SIGINT", node.close).once("SIGTERM", node.close);
