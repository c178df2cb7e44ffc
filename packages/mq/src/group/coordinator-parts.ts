import type { CommandTable } from "@dt/rpc";
import type { TopicSource } from "../server/topic-commands.ts";
import { Coordinator, type CoordinatorGroup } from "./coordinator.ts";
import { CoordinatorState } from "./coordinator-state.ts";
import type { GroupGuard } from "./group-permissions.ts";

/** The parts of a consumer group coordinator, for `addGroup` of @dt/raft. */
export interface CoordinatorParts {
  readonly stateMachine: CoordinatorState;
  commands(table: CommandTable, group: CoordinatorGroup): void;
  onLeading(term: number | null): void;
}

/** Call once per start of a coordinator's raft group. Without a guard, all clients may use the consumer groups. */
export function coordinatorParts(
  topics: TopicSource,
  guard: GroupGuard | null = null,
): CoordinatorParts {
  const stateMachine = new CoordinatorState();
  let coordinator: Coordinator | null = null;
  return {
    stateMachine,
    commands: (table, group) => {
      coordinator = new Coordinator(group, stateMachine, topics, guard);
      coordinator.addCommands(table);
    },
    onLeading: (term) => coordinator?.onLeading(term),
  };
}
