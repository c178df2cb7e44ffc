// Wraps methods of the product, so that `Invariants` sees each write, message, read and snapshot. The wrappers change no result.
import { KvCommand } from "@dt/kv";
import { PartitionState } from "@dt/mq/internal";
import { RaftClient, RaftGroup, type GroupConfig, type RaftTransport } from "@dt/raft";
import { Admission, SessionTable } from "@dt/raft/internal";
import { DataDirectory, nodeFileSystem } from "@dt/raft-log-file";
import { Machine } from "../cluster/machine.ts";
import { current } from "../runtime/context.ts";
import { Invariants } from "./invariants.ts";
import { describe } from "./replica-state.ts";
import { withTrialRestore } from "./trial-restore.ts";

/** Offsets in a record batch of Kafka's format. */
const BATCH = { entryKind: 1, codec: 22, count: 57 };

type Method = (...args: never[]) => unknown;

/** Replaces a method in the runs with invariants. `around` gets the original, bound to its object. */
function wrap<T extends object, K extends keyof T>(
  target: T,
  name: K,
  around: (
    invariants: Invariants,
    self: T,
    original: T[K],
    ...args: Parameters<Extract<T[K], Method>>
  ) => unknown,
): void {
  const original = target[name] as Method;
  Reflect.set(target, name, function (this: T, ...args: Parameters<Extract<T[K], Method>>) {
    const invariants = Invariants.of(current().world);
    return invariants === undefined || invariants.ignored.has(current().host.disk)
      ? original.apply(this, args)
      : around(invariants, this, original.bind(this) as T[K], ...args);
  });
}

/** Call it once, after the product has loaded. */
export function observeReplicas(): void {
  observeLogs();
  observeGroups();
  observeSessions();
  countBatches();
}

function observeLogs(): void {
  wrap(DataDirectory.prototype, "log", ({ durability }, data, original, groupId, options) => {
    const log = original(groupId, options);
    const { host } = current();
    if (!(host instanceof Machine) || host.process !== current()) {
      durability.forget(host.disk);
    } else if (data.fileSystem === nodeFileSystem) {
      durability.watch(host, groupId, log);
    }
    return log;
  });
}

function observeGroups(): void {
  /** By transport and id. */
  const running = new WeakMap<RaftTransport, Map<number, RaftGroup>>();
  wrap(RaftGroup, "open", (invariants, _, original, config: GroupConfig<unknown>, deps) => {
    const { transport } = deps;
    const groups = running.get(transport) ?? new Map<number, RaftGroup>();
    if (!running.has(transport)) {
      running.set(transport, groups);
      wrap(transport, "send", (_invariants, _transport, send, groupId, message, ...rest) => {
        const group = groups.get(groupId);
        if (group?.stopped === null) {
          invariants.observe(group)?.onSend(message);
        }
        return send(groupId, message, ...rest);
      });
    }
    let opened: RaftGroup;
    const { stateMachine } = config;
    if (stateMachine.takeSnapshot !== undefined) {
      wrap(stateMachine, "takeSnapshot", (_invariants, _machine, take, level) => {
        invariants.compare(opened);
        return take && withTrialRestore(opened, take(level), level);
      });
    }
    const onOpened = (group: RaftGroup): void => {
      opened = group;
      groups.set(group.groupId, group);
      invariants.onOpened(group, config);
      config.onOpened?.(group);
    };
    const onApplied = (index: number): void => {
      invariants.onApplied(opened, index);
      return config.onApplied?.(index);
    };
    return original({ ...config, onOpened, onApplied }, deps);
  });
  wrap(
    RaftGroup.prototype,
    "read",
    (invariants, group: RaftGroup, original, waiter, mayAskLeader) => {
      const status = group.status();
      const check = invariants.observe(group, status)?.onRead(status);
      const ready = (): void => {
        check?.(group.status());
        waiter.ready();
      };
      original({ ready, fail: (error) => waiter.fail(error) }, mayAskLeader);
    },
  );
  wrap(RaftGroup.prototype, "canReadNow", (invariants, group: RaftGroup, original) => {
    const status = original() ? group.status() : null;
    if (status !== null) {
      invariants.observe(group, status)?.onRead(status)(status);
    }
    return status !== null;
  });
}

/** Counts the batches that clients have really formed. */
function countBatches(): void {
  wrap(
    RaftGroup.prototype,
    "propose",
    (_, group: RaftGroup, original, kind, payload, start, ...rest) => {
      if (group.stateMachine instanceof PartitionState && kind === BATCH.entryKind) {
        const { world } = current();
        if (payload.readInt32BE(start + BATCH.count) > 1) {
          world.reach("producer batch of several messages");
        }
        if (payload.readUInt8(start + BATCH.codec) % 8 > 0) {
          world.reach("compressed batch");
        }
      }
      original(kind, payload, start, ...rest);
    },
  );
  wrap(
    RaftClient.prototype,
    "call",
    (_, _client, original, command, groupId, encode, request, ...rest) => {
      if (command === KvCommand.joinedPuts && (request as { keys: string[] }).keys.length > 1) {
        current().world.reach("batched puts");
      }
      return original(command, groupId, encode, request, ...rest);
    },
  );
}

/** A retry rarely meets a restored session, so each encoded table is decoded and compared. */
function observeSessions(): void {
  const encode = Reflect.get(SessionTable.prototype, "encode");
  const used = new WeakMap<SessionTable, Set<number>>();
  wrap(SessionTable.prototype, "admit", (_, table, original, call, timestampMs) => {
    used.set(table, (used.get(table) ?? new Set<number>()).add(call.session));
    const admission = original(call, timestampMs);
    if (admission === Admission.repeated) {
      current().world.reach("retry of an applied session call");
    }
    return admission;
  });
  wrap(SessionTable.prototype, "takeOver", (_, table, original, other) => {
    const expected = encode.call(other);
    original(other);
    if (!encode.call(table).equals(expected)) {
      current().world.fail(
        "divergence",
        `a restore changes the sessions on ${current().host.name}`,
      );
    }
  });
  wrap(SessionTable.prototype, "encode", (_, table, original) => {
    const bytes = original();
    const restored = new SessionTable();
    restored.takeOver(SessionTable.decode(bytes));
    const [before, after] = [table, restored].map((each) =>
      describe([
        each.size,
        each.resultBytes,
        each.clock,
        [...(used.get(table) ?? [])].map((id) => each.find(id)),
      ]),
    );
    if (before !== after) {
      current().world.fail(
        "divergence",
        `a snapshot changes the sessions on ${current().host.name}`,
      );
    }
    return bytes;
  });
}
