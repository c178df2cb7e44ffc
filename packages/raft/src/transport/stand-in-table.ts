import { CommandTable, type Handler, Status } from "@dt/rpc";

/**
 * The commands of a group whose log is under repair. It serves other members, and rejects every other request with a status and a
 * code that clients of all versions retry at another node.
 */
export class StandInTable extends CommandTable {
  readonly #memberCommands: CommandTable;
  readonly #reject: Handler;

  constructor(groupId: number, memberCommands: CommandTable) {
    super();
    this.#memberCommands = memberCommands;
    const message = `group ${groupId} is not available on this node until its log is repaired`;
    this.#reject = (request) => request.fail(Status.groupStopped, "DT_RPC_GROUP_STOPPED", message);
  }

  override find(command: number): Handler {
    return this.#memberCommands.find(command) ?? this.#reject;
  }
}
