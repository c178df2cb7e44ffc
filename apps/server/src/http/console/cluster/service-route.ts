import type { NodeClient } from "@dt/cluster/internal";
import type { Services } from "@dt/console/answers";
import { serviceStatus } from "@dt/service/internal";
import { SharedReading } from "../../../shared-reading.ts";
import { Parameters } from "../../parameters.ts";
import { jsonResponse } from "../../response.ts";
import type { Route } from "../../route.ts";
import type { Admission } from "../admission.ts";
import { adminOf } from "./cluster-routes.ts";

const REUSE_MS = 2000;

/** Serves the status of the cluster's services to administrators. */
export function serviceRoute(client: NodeClient, admission: Admission): Route {
  const read = async (): Promise<Services["services"]> => {
    // A joining node has no client when its routes are created.
    const { raft } = client;
    return serviceStatus(raft, await adminOf(raft).lookAnyway());
  };
  const services = new SharedReading(read, () => REUSE_MS);
  return {
    async GET({ request, parameters }) {
      await admission.admitAdmin(request);
      new Parameters(parameters).finish();
      return jsonResponse(200, { services: await services.get() } satisfies Services);
    },
  };
}
