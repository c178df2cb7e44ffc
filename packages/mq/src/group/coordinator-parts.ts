import type { CommandTable } from "@dt/rpc";
import type { TopicSource } from "../server/topic-commands.ts";
import { Coordinator, type CoordinatorGroup } from "./coordinator.ts";
import { CoordinatorState } from "./coordinator-state.ts";
import type { GroupGuard } from "./group-permissions.ts";

/** What `addGroup` of @dt/raft takes of a coordinator of consumer groups. */
export interface CoordinatorParts {
  readonly stateMachine: CoordinatorState;
  commands(table: CommandTable, group: CoordinatorGroup): void;
  onLeading(term: number | null): void;
}

/** Once for each start of a raft group that keeps consumer groups. Without a guard everybody may use them. */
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
