import { CONFIG_GROUP_ID } from "@dt/cluster";
import { formatAddress, within } from "@dt/cluster/internal";
import { messageOf } from "@dt/codec/internal";
import type { RaftClient } from "@dt/raft";
import type { Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import type { Endpoints } from "../client/endpoints.ts";
import { CliExit } from "../exit-code.ts";
import { formatTable, printOutput } from "../output.ts";
import { withClient } from "../client/connect.ts";
import { adminCommand, type AdminCommandOptions } from "./admin.ts";

/** The result from one node. */
interface Taken {
  readonly address: string;
  readonly index: number;
  readonly bytes: number;
  readonly id: string;
  /** Why the snapshot failed. Empty on success. */
  readonly reason: string;
}

export function registerSnapshotCommand(cluster: Command, context: CliContext): void {
  adminCommand(cluster, "snapshot")
    .description(
      "take a snapshot of the config group on each node in --endpoints; exits with 1 if any node fails",
    )
    .action((options: AdminCommandOptions) => takeSnapshots(context, options));
}

async function takeSnapshots(context: CliContext, options: AdminCommandOptions): Promise<void> {
  const ask = (client: RaftClient, { addresses }: Endpoints): Promise<Taken[]> =>
    Promise.all(
      addresses.map(async (endpoint): Promise<Taken> => {
        const address = formatAddress(endpoint);
        try {
          const taken = await within(
            client.takeSnapshot(endpoint, CONFIG_GROUP_ID, options.timeout),
            options.timeout,
            null,
          );
          if (taken === null) {
            const reason = `no response within ${options.timeout} ms`;
            return { address, index: 0, bytes: 0, id: "", reason };
          }
          return { address, index: taken.index, bytes: taken.byteLength, id: taken.id, reason: "" };
        } catch (error) {
          return { address, index: 0, bytes: 0, id: "", reason: messageOf(error) };
        }
      }),
    );
  const responses = await withClient(context, options, ask);
  await printOutput(context, options, responses, () => format(responses));
  if (responses.some(({ reason }) => reason !== "")) {
    context.exitCode = CliExit.failed;
  }
}

const HEAD = ["address", "index", "bytes", "snapshot"];

function format(responses: readonly Taken[]): string {
  return formatTable(
    HEAD,
    responses.map(({ address, index, bytes, id, reason }) =>
      reason === "" ? [address, index, bytes, id] : [address, "-", "-", `failed: ${reason}`],
    ),
  );
}
