import { expect, it } from "vitest";
import { REPORT_COMMANDS, BACKUP_COMMANDS } from "../commands.ts";
import { mayUse } from "./command-access.ts";

const trusted = { members: new Set(["scram:node"]), admins: new Set(["scram:admin"]) };

function whoMay(command: number): string[] {
  const kinds = ["scram:admin", "scram:node", "scram:alice", "anonymous:"];
  return kinds.filter((each) => {
    const [kind = "", name = ""] = each.split(":");
    return mayUse({ kind, name }, command, trusted);
  });
}

const DIRECTORY = { changes: [72, 74, 76, 77, 79, 85, 87], reads: [73, 75, 78, 84, 86] };

it("restricts backups, reports and metadata reads to members and administrators", () => {
  for (const command of [BACKUP_COMMANDS.save, REPORT_COMMANDS.report, ...DIRECTORY.reads]) {
    expect([command, whoMay(command)]).toEqual([command, ["scram:admin", "scram:node"]]);
  }
});

it("restricts metadata changes and drains to administrators", () => {
  for (const command of [REPORT_COMMANDS.drain, ...DIRECTORY.changes]) {
    expect([command, whoMay(command)]).toEqual([command, ["scram:admin"]]);
  }
});

it("allows anyone to request status, sessions, group locations and permissions", () => {
  for (const command of [30, 32, 66, 67, 69, 80, 81, 82, 256]) {
    expect(whoMay(command)).toHaveLength(4);
  }
});
