import type { CommandTable } from "@dt/rpc";
import { REPORT_COMMANDS, BACKUP_COMMANDS } from "../commands.ts";
import { DrainRequest, TakeOverRequest } from "../gen/groups.ts";
import type { AuditedCommands } from "./audited-commands.ts";

/** Records the administration of one node. Every backup reads the config group, so the other groups need no record. */
export function auditNodeCommands(
  audited: AuditedCommands,
  table: CommandTable,
  nodeId: number,
): void {
  const target = `node ${nodeId}`;
  audited.add(table, BACKUP_COMMANDS.save, () => ({ action: "backup", target, detail: "" }));
  audited.add(table, REPORT_COMMANDS.drain, (_, body) => ({
    action: "drain",
    target,
    detail: DrainRequest.decode(body).ends ? "ended" : "started",
  }));
  audited.add(table, REPORT_COMMANDS.takeOver, (_, body) => ({
    action: "take-over",
    target,
    detail: `group ${TakeOverRequest.decode(body).groupId}`,
  }));
}
