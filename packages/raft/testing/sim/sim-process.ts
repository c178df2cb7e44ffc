import { InputKind, type Input } from "../../src/core/input.ts";
import type { LogState } from "../../src/core/log/log-state.ts";
import type { Message, NodeId } from "../../src/core/message.ts";
import type { CoreOptions } from "../../src/core/options.ts";
import type { Output, Write } from "../../src/core/output.ts";
import { RaftCore } from "../../src/core/raft-core.ts";
import { KNOWN_LEVEL } from "../../src/entry/level-payload.ts";
import { type AdminCall, adminInput } from "./admin-call.ts";
import type { NodeHeartbeat } from "../../src/node/quiesce/node-heartbeat.ts";
import { GroupQuiescence, type Quiescible } from "../../src/node/quiesce/group-quiescence.ts";
import { QuiescentGroups } from "../../src/node/quiesce/quiescent-groups.ts";
import { ProcessClock } from "../group/process-clock.ts";
import { ApplyLoop } from "./apply-loop.ts";
import { CallHandler } from "./call-handler.ts";
import { PendingCalls } from "./pending-calls.ts";
import type { ClientCall, ClientHistory } from "../check/client-history.ts";
import { describeInput, describeRole, describeWrite } from "./describe.ts";
import type { EventQueue } from "./runtime/event-queue.ts";
import { ensure } from "./runtime/sim-failure.ts";
import type { RegisterCommand } from "./register-machine.ts";
import type { SimMachine } from "./sim-machine.ts";
import type { SimRandom } from "./runtime/sim-random.ts";
import type { SimTrace } from "./runtime/sim-trace.ts";
import type { SimWitness } from "./sim-witness.ts";
import { TwinCore } from "./twin-core.ts";

/** Observes the steps of all nodes, see `Invariants`. */
export interface StepWatchOf<Node> {
  started(node: Node): void;
  /** Called after every input. Output may be pending. */
  stepped(node: Node): void;
  /** Called before and after a write is submitted to the disk. */
  writing(node: Node, write: Write): void;
  wrote(node: Node, write: Write): void;
  sending(node: Node, message: Message): void;
  /** Called after all output has been taken and executed. */
  taken(node: Node): void;
  applied(node: Node, index: number, term: number, digest: number): void;
  died(node: Node): void;
}

export interface ProcessPartsOf<Node> {
  readonly node: Node;
  readonly voters: readonly NodeId[];
  readonly observers: readonly NodeId[];
  readonly witness: SimWitness | null;
  /** 0 = the group may have existed before the cluster started. */
  readonly firstLeader: NodeId;
  readonly options: CoreOptions;
  readonly queue: EventQueue;
  readonly random: SimRandom;
  readonly trace: SimTrace;
  readonly history: ClientHistory;
  readonly watch: StepWatchOf<Node>;
  readonly send: (message: Message) => void;
  readonly sendBeat: (from: NodeId, to: NodeId, heartbeat: NodeHeartbeat) => void;
}

/** An item in the inbox of a simulated process. */
export type Work = Input | ClientCall | AdminCall;

/** One process of a node, from start to exit: a core with its inbox, state machine and pending calls. */
export class SimProcess<Node extends SimMachine> implements Quiescible {
  readonly applier: ApplyLoop;
  readonly pendingCalls: PendingCalls;
  readonly handler: CallHandler;
  readonly #parts: ProcessPartsOf<Node>;
  readonly #node: Node;
  readonly #twin: TwinCore;
  readonly #clock: ProcessClock;
  /** Null if quiescence is disabled. */
  readonly #quiescentGroups: QuiescentGroups | null;
  readonly #quiescence: GroupQuiescence;
  #inbox: Work[] = [];
  /** Admin requests, indexed by token. */
  readonly #asked: AdminCall[] = [];
  #isTurnDue = false;
  #isPaused = false;
  #areTicksFrozen = false;
  #isDead = false;

  constructor(parts: ProcessPartsOf<Node>, state: LogState) {
    const { node, observers, options, queue, random, witness } = parts;
    this.#parts = parts;
    this.#node = node;
    const { id } = node;
    const seed = random.bits();
    // A node that waits to be added knows no witness.
    const witnesses = witness === null || parts.voters.length === 0 ? [] : [witness.id];
    const voters = [...parts.voters, ...witnesses];
    const level = KNOWN_LEVEL;
    const { ownStore: storeId, ownStart } = node.stores;
    const storeRun = { storeId, starts: ownStart.number };
    const members = { voters, observers, witnesses, storeRun };
    const firstLeader = node.counts.starts === 1 ? parts.firstLeader : 0;
    const core = { id, ...members, options, state, appliedIndex: 0, seed, firstLeader, level };
    this.#twin = new TwinCore(new RaftCore(core, node.clock.nowMs()));
    this.pendingCalls = new PendingCalls(parts.history);
    this.handler = new CallHandler(this, node, parts.history, random);
    this.applier = new ApplyLoop(this, node, queue, random);
    const clock = new ProcessClock(queue, node.clock);
    const sendHeartbeat = (to: NodeId, heartbeat: NodeHeartbeat): void =>
      parts.sendBeat(id, to, heartbeat);
    this.#clock = clock;
    this.#quiescentGroups = node.host.sleeps
      ? new QuiescentGroups({ run: seed, clock, send: sendHeartbeat, isAble: () => true })
      : null;
    this.#quiescence = new GroupQuiescence(
      { groupId: 1, incarnation: 1 },
      this,
      this.#quiescentGroups,
    );
    this.say(`starts t${state.hardState.term} last ${state.lastIndex}`);
  }

  get core(): RaftCore {
    return this.#twin.core;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  get options(): CoreOptions {
    return this.#parts.options;
  }

  get isQuiescent(): boolean {
    return this.#quiescence.isQuiescent;
  }

  isIdle(): boolean {
    return this.waitingCalls === 0;
  }

  onAwake(): void {
    this.say("wakes");
    this.enqueue({ kind: InputKind.tick });
  }

  onLook(): void {
    // Ticks are the only timed work here.
  }

  hearBeat(from: NodeId, heartbeat: NodeHeartbeat): void {
    this.#clock.run(() => this.#quiescentGroups?.receive(from, heartbeat));
  }

  /** The number of calls without a response, including those still in the inbox. */
  get waitingCalls(): number {
    return this.pendingCalls.waiting + this.#inbox.filter(isCall).length;
  }

  /** Starts the periodic ticks and the first turn. */
  begin(): void {
    this.#tickLater(this.#parts.random.between(0, this.#node.host.tickMs));
    this.#dueTurn();
  }

  pause(): void {
    this.#isPaused = true;
    this.#clock.pause();
    this.say("pauses");
  }

  resume(): void {
    this.#isPaused = false;
    this.#clock.resume();
    this.say("resumes");
    this.#dueTurn();
  }

  freezeTicks(): void {
    this.#areTicksFrozen = true;
    this.say("ticks stop");
  }

  thawTicks(): void {
    this.#areTicksFrozen = false;
    this.say("ticks resume");
  }

  die(how: string): void {
    this.say(how);
    this.#isDead = true;
    this.#clock.isDead = true;
    this.applier.close();
    for (const call of this.#inbox.filter(isCall)) {
      this.#parts.history.lose(call);
    }
    this.#inbox = [];
    this.pendingCalls.abandon();
  }

  enqueue(work: Work): void {
    if (!this.#isDead) {
      this.#inbox.push(work);
      this.#dueTurn();
    }
  }

  step(input: Input): void {
    if (input.kind !== InputKind.heard) {
      this.#quiescence.wake();
    }
    const text = describeInput(input);
    if (text !== "") {
      this.say(text);
    }
    const { clock } = this.#node;
    this.#twin.step(input, clock.nowMs(), clock.wallMs());
    this.#parts.watch.stepped(this.#node);
  }

  take(): void {
    while (this.core.hasOutput) {
      this.#perform(this.#twin.take());
    }
    this.#node.heard.keep(this.core.heardCommit, this.#parts.queue.nowMs);
    this.#parts.watch.taken(this.#node);
    this.applier.pump();
  }

  onApplied(index: number, term: number, command: RegisterCommand | null, digest: number): void {
    this.#parts.watch.applied(this.#node, index, term, digest);
    if (command !== null) {
      this.#parts.history.noteApplied(command, index);
    }
    this.pendingCalls.noteApplied(index, command);
  }

  onBatchesApplied(): void {
    this.pendingCalls.serveReads(this.applier.machine);
    this.enqueue({ kind: InputKind.applied, index: this.applier.machine.appliedIndex });
  }

  say(what: string): void {
    this.#parts.trace.add(this.#parts.queue.nowMs, `n${this.#node.id} ${what}`);
  }

  #perform(output: Output): void {
    const { watch, send } = this.#parts;
    const { pendingCalls } = this;
    const { disk, counts } = this.#node;
    const { write, roleChange } = output;
    // This process does not support snapshots, so a run that needs one would prove nothing.
    ensure(
      output.snapshots === null,
      "script",
      "a bare core requested a snapshot; use `SimGroups`",
    );
    if (write !== null) {
      this.say(describeWrite(write));
      watch.writing(this.#node, write);
      disk.write(write, (io) => this.enqueue({ kind: InputKind.persisted, io }));
      watch.wrote(this.#node, write);
    }
    for (const message of output.messages) {
      watch.sending(this.#node, message);
      send(message);
    }
    for (const { batch } of output.proposeDrops) {
      counts.proposeDrops++;
      pendingCalls.dropWrites(batch);
    }
    if (output.leadershipLost) {
      pendingCalls.loseWrites();
    }
    for (const { token, index } of output.readGrants) {
      counts.confirmedReads++;
      pendingCalls.grantRead(token, index);
    }
    for (const { token } of output.readDrops) {
      pendingCalls.dropRead(token);
    }
    for (const { to, firstIndex, lastIndex, maxBytes } of output.logReads) {
      counts.logReads++;
      disk.read(firstIndex, lastIndex, maxBytes, (batches) =>
        this.enqueue({ kind: InputKind.logRead, to, firstIndex, batches }),
      );
    }
    for (const call of output.witnessCalls) {
      this.#parts.witness?.call(this.#node.id, call, (answer) =>
        this.enqueue({ kind: InputKind.witness, answer }),
      );
    }
    for (const answer of output.answers) {
      (this.#asked[answer.token] as AdminCall).answer = answer;
    }
    if (roleChange !== null) {
      const { role, term, leaderId } = roleChange;
      this.say(`is ${describeRole(role)} in t${term}, leader ${leaderId}`);
    }
    pendingCalls.serveReads(this.applier.machine);
  }

  #dueTurn(): void {
    if (this.#isTurnDue || this.#isPaused) {
      return;
    }
    this.#isTurnDue = true;
    const { queue, random } = this.#parts;
    queue.after(random.between(0, this.#node.host.turnMaxMs), () => {
      this.#isTurnDue = false;
      if (!this.#isPaused && !this.#isDead) {
        this.#turn();
      }
    });
  }

  #turn(): void {
    const { random } = this.#parts;
    const { host } = this.#node;
    const inbox = this.#inbox;
    this.#inbox = [];
    if (inbox.length > 0) {
      this.#quiescence.wake();
    }
    for (let at = 0; at < inbox.length;) {
      at += this.#handle(inbox, at);
      if (random.chance(host.takeEarlyRate)) {
        this.take();
      }
    }
    this.take();
    if (random.chance(host.cloneRate)) {
      this.#twin.cloneNow();
      this.#node.counts.clones++;
    }
    if (inbox.some(({ kind }) => kind === InputKind.tick)) {
      this.#tryQuiesce();
    }
  }

  /** Handles the work at `from` and any directly following calls of the same kind. Returns their number. */
  #handle(inbox: readonly Work[], from: number): number {
    const first = inbox[from] as Work;
    if (first.kind === "admin") {
      this.step(adminInput(this.#asked.push(first) - 1, first.request));
      return 1;
    }
    if (!isCall(first)) {
      this.step(first);
      return 1;
    }
    const calls: ClientCall[] = [];
    for (let at = from; at < inbox.length; at++) {
      const work = inbox[at] as Work;
      if (!isCall(work) || work.kind !== first.kind) {
        break;
      }
      calls.push(work);
    }
    this.handler.accept(calls);
    return calls.length;
  }

  #tryQuiesce(): void {
    this.#quiescence.onTick(this.#node.clock.nowMs());
    if (this.#quiescence.isQuiescent) {
      this.#node.counts.sleeps++;
      this.say("makes the group quiescent");
    }
  }

  #tickLater(localMs: number): void {
    this.#parts.queue.after(this.#node.clock.trueSpan(localMs), () => {
      if (!this.#isDead) {
        if (!this.#isPaused && !this.#areTicksFrozen && !this.#quiescence.isQuiescent) {
          this.enqueue({ kind: InputKind.tick });
        }
        this.#tickLater(this.#node.host.tickMs);
      }
    });
  }
}

function isCall(work: Work): work is ClientCall {
  return work.kind === "write" || work.kind === "read";
}
