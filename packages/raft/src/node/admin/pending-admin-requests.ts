import type { AdminResponse, AdminRejection } from "../../core/membership/config-request.ts";
import type { Input } from "../../core/input.ts";
import { RaftError, type LeaderHint } from "../../errors.ts";

export interface PendingAdminRequestsDeps {
  readonly onInput: (input: Input) => void;
  /** Called when a request starts waiting for a later turn. */
  readonly onWaiting: () => void;
  readonly leader: () => LeaderHint | null;
  readonly witnesses: () => readonly number[];
}

/** Returns the outcome, or null to keep waiting. */
export type Check = () => { readonly error: RaftError | null } | null;

/** The successful outcome. */
export const DONE = Object.freeze({ error: null });

interface Wait {
  readonly check: Check;
  readonly resolve: () => void;
  readonly reject: (error: RaftError) => void;
}

/** Admin requests that are waiting for the core's response or for a condition to become true. */
export class PendingAdminRequests {
  readonly #deps: PendingAdminRequestsDeps;
  readonly #resolvers = new Map<number, (response: AdminResponse) => void>();
  /** Null when empty. */
  #waits: Wait[] | null = null;
  #nextToken = 1;
  #stopped: RaftError | null = null;

  constructor(deps: PendingAdminRequestsDeps) {
    this.#deps = deps;
  }

  get isBusy(): boolean {
    return this.#waits !== null;
  }

  /** Submits the input to the core. Rejects if the core rejects it. */
  async ask(make: (token: number) => Input): Promise<AdminResponse> {
    const response = await this.submit(make);
    if (response.refusal !== null) {
      throw this.errorOf(response.refusal);
    }
    return response;
  }

  /** Like `ask`, but resolves with the core's rejection instead of throwing it. */
  submit(make: (token: number) => Input): Promise<AdminResponse> {
    if (this.#stopped !== null) {
      return Promise.reject(this.#stopped);
    }
    const token = this.#nextToken++;
    return new Promise((resolve) => {
      this.#resolvers.set(token, resolve);
      this.#deps.onInput(make(token));
    });
  }

  /** Settles after the first turn in which `check` returns an outcome. */
  until(check: Check): Promise<void> {
    const outcome = this.#stopped === null ? check() : { error: this.#stopped };
    if (outcome !== null) {
      return outcome.error === null ? Promise.resolve() : Promise.reject(outcome.error);
    }
    return new Promise((resolve, reject) => {
      (this.#waits ??= []).push({ check, resolve, reject });
      this.#deps.onWaiting();
    });
  }

  /** Rechecks the waiting requests at the end of a turn. */
  onTurn(): void {
    for (const wait of this.#takeWaits()) {
      const outcome = wait.check();
      if (outcome === null) {
        (this.#waits ??= []).push(wait);
      } else if (outcome.error === null) {
        wait.resolve();
      } else {
        wait.reject(outcome.error);
      }
    }
  }

  onResponses(responses: readonly AdminResponse[]): void {
    for (const response of responses) {
      this.#resolvers.get(response.token)?.(response);
      this.#resolvers.delete(response.token);
    }
  }

  stop(error: RaftError): void {
    this.#stopped = error;
    for (const wait of this.#takeWaits()) {
      wait.reject(error);
    }
    for (const [token, response] of this.#resolvers) {
      response({ token, index: 0, refusal: { reason: "notLeader" } });
    }
    this.#resolvers.clear();
  }

  errorOf(rejection: AdminRejection): RaftError {
    return this.#stopped ?? rejectionError(rejection, this.#deps.leader(), this.#deps.witnesses());
  }

  notLeader(): RaftError {
    return new RaftError({ code: "DT_RAFT_NOT_LEADER", leader: this.#deps.leader() });
  }

  #takeWaits(): readonly Wait[] {
    const waits = this.#waits ?? [];
    this.#waits = null;
    return waits;
  }
}

/** Converts a rejection from the core to an error. Nothing was appended. */
function rejectionError(
  rejection: AdminRejection,
  leader: LeaderHint | null,
  allWitnesses: readonly number[],
): RaftError {
  const witnessesIn = (ids: readonly number[]): { witnesses?: number[] } => {
    const witnesses = ids.filter((id) => allWitnesses.includes(id));
    return witnesses.length > 0 ? { witnesses } : {};
  };
  switch (rejection.reason) {
    case "notLeader":
      return new RaftError({ code: "DT_RAFT_NOT_LEADER", leader });
    case "notReady":
    case "notCommitted":
      return new RaftError({ code: "DT_RAFT_NOT_READY" });
    case "pending":
      return new RaftError({ code: "DT_RAFT_CHANGE_PENDING", index: rejection.index });
    case "transferring":
      return new RaftError({ code: "DT_RAFT_TRANSFERRING", to: rejection.to });
    case "oldMembers":
      return new RaftError({
        code: "DT_RAFT_OLD_MEMBERS",
        voters: rejection.voters,
        observers: rejection.observers,
        ...witnessesIn(rejection.voters),
      });
    case "invalid":
      return new RaftError({ code: "DT_RAFT_MEMBERS_INVALID", problems: rejection.problems });
    case "behind":
      return new RaftError({ code: "DT_RAFT_MEMBERS_BEHIND", ids: rejection.ids });
    case "silent":
      return new RaftError({
        code: "DT_RAFT_VOTERS_SILENT",
        ids: rejection.ids,
        ...witnessesIn(rejection.ids),
      });
    case "prepareIndex":
      return new RaftError({ code: "DT_RAFT_PREPARE_INDEX", active: rejection.active });
    case "target":
      return new RaftError({ code: "DT_RAFT_TRANSFER_TARGET", to: rejection.to });
    case "cannotCampaign":
      return new RaftError({ code: "DT_RAFT_CANNOT_CAMPAIGN" });
  }
}
