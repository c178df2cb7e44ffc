import { KvCommand } from "@dt/kv";
import { MessageKind } from "@dt/raft";
import { directoryCommand } from "@dt/kv/internal";

/** The command of a raft message is 16 plus its kind. */
const MESSAGES = 16;

const NAMES: ReadonlyMap<number, string> = new Map([
  ...named("raft", MESSAGES, MessageKind),
  ...named("kv", 0, KvCommand),
  ...named("directory", 0, KvCommand)
    .filter(([command]) => command <= KvCommand.lease)
    .map(([command, name]): [number, string] => [directoryCommand(command), name]),
  [MESSAGES, "raft.address"],
  [30, "raft.status"],
  [31, "raft.admin"],
  [64, "raft.fetch"],
  [65, "raft.takeSnapshot"],
  [66, "raft.openSession"],
  [67, "raft.sessionCall"],
  [68, "backup.save"],
  [69, "raft.locate"],
  [70, "monitor.look"],
  [71, "monitor.partitions"],
  [83, "replicas.digest"],
  [88, "groups.report"],
  [89, "groups.drain"],
  [90, "witness.ask"],
  [91, "founders.meet"],
  [92, "monitor.metrics"],
  [94, "monitor.load"],
  [95, "cluster.recover"],
]);

/** Returns the value of the `command` label: the command's name, or its number if it is unknown. */
export function commandName(command: number): string {
  return NAMES.get(command) ?? String(command);
}

function named(
  owner: string,
  first: number,
  numbers: Readonly<Record<string, number>>,
): [number, string][] {
  return Object.entries(numbers).map(([name, number]) => [first + number, `${owner}.${name}`]);
}
