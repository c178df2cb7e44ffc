import { failRequest, type EntryCursor, type StateMachine } from "@dt/raft";
import type { ByteWriter } from "@dt/codec";
import { registerGroupKind, runServer } from "../../src/index.ts";
import { COUNT_COMMAND } from "./counter-command.ts";

class Counter implements StateMachine<number> {
  value = 0;

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      results.push(++this.value);
    }
  }
}

registerGroupKind("counter", () => ({
  stateMachine: new Counter(),
  commands: (table, group) => {
    table.on(COUNT_COMMAND, (request, body, start, end) => {
      group.propose(0, body, start, end, {
        succeed: (value) => request.reply((writer: ByteWriter) => writer.u32(value), null),
        fail: (error) => failRequest(request, error),
      });
    });
  },
}));

process.exitCode = await runServer(process.argv.slice(2));
