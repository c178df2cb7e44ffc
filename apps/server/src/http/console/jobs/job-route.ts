import type { IncomingMessage } from "node:http";
import { TOPIC_SPACE, type NodeClient } from "@dt/cluster/internal";
import { MqError } from "@dt/mq";
import { MqConnection } from "@dt/mq/internal";
import { TopicAdmin } from "@dt/mq/broker";
import { jsonResponse } from "../../response.ts";
import type { Route } from "../../route.ts";
import type { Admission } from "../admission.ts";
import { askWorkQueues } from "../queue/ask-partitions.ts";
import { checkTopic } from "../queue/queue-routes.ts";
import { DeadJobs } from "./dead-jobs.ts";
import { changeJobs, showJobs, type JobAccess } from "./job-api.ts";

/** The route of a node's jobs page. */
export function jobRoute(client: NodeClient, admission: Admission): Route {
  const deadJobs = new DeadJobs();
  const accessOf = async (request: IncomingMessage, isChange: boolean): Promise<JobAccess> => {
    const user = await admission.admit(request);
    return {
      mq: new MqConnection((isChange ? client.onBehalfOf(user.caller) : client).raft),
      deadJobs,
      may: (right, topic) => user.may(right, topic, TOPIC_SPACE),
      check: (right, topic) => checkTopic(user, right, topic),
      async workQueues(names) {
        const topics = (await new TopicAdmin(client.raft).list()).flatMap(({ name, entry }) =>
          entry instanceof MqError || !names.includes(name) ? [] : { name, groupIds: entry.groups },
        );
        return askWorkQueues(client, topics);
      },
    };
  };
  return {
    GET: async ({ request, parameters }) =>
      jsonResponse(200, await showJobs(await accessOf(request, false), parameters)),
    POST: async ({ request, parameters }) =>
      jsonResponse(200, await changeJobs(await accessOf(request, true), parameters)),
  };
}
