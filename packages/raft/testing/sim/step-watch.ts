import type { Message } from "../../src/core/message.ts";
import type { Write } from "../../src/core/output.ts";

/** Who watches the steps of all nodes, see `Invariants`. */
export interface StepWatchOf<Node> {
  started(node: Node): void;
  /** After every input; output may be waiting. */
  stepped(node: Node): void;
  /** Before and after the disk is given a write. */
  writing(node: Node, write: Write): void;
  wrote(node: Node, write: Write): void;
  sending(node: Node, message: Message): void;
  /** After all output was taken and acted on. */
  taken(node: Node): void;
  applied(node: Node, index: number, term: number, digest: number): void;
  died(node: Node): void;
}
