import { createStateMachine, MemoryLog, RaftServer } from "@dt/raft";
import { median, rounded } from "../harness/statistics.ts";

type Accounts = Map<number, { balance: number }>;

const ACCOUNTS = 100_000;
const FEW_ACCOUNTS = 100;
const TRANSFERS = 20_000;
const IN_FLIGHT = 250;
const RUNS = 7;

function accountsOf(count: number): Accounts {
  return new Map(Array.from({ length: count }, (_, id) => [id, { balance: 0 }]));
}

function total(accounts: Accounts): number {
  let sum = 0;
  for (const { balance } of accounts.values()) {
    sum += balance;
  }
  return sum;
}

/** A number moves money between two accounts. */
function apply(accounts: Accounts, command: number | "total" | "interest"): number {
  if (command === "total") {
    return total(accounts);
  }
  if (command === "interest") {
    accounts.forEach((account) => account.balance++);
  } else {
    (accounts.get(command % accounts.size) as { balance: number }).balance--;
    (accounts.get((command + 1) % accounts.size) as { balance: number }).balance++;
  }
  return 0;
}

/** The median CPU time of this process for one run. */
async function cpuMs(work: () => unknown): Promise<number> {
  const times = [];
  for (let run = 0; run < RUNS; run++) {
    const start = process.cpuUsage();
    await work();
    const { user, system } = process.cpuUsage(start);
    times.push((user + system) / 1000);
  }
  return median(times);
}

async function measure(count: number): Promise<Record<string, number>> {
  const members = [{ nodeId: 1, host: "127.0.0.1", port: 1 }];
  await using server = new RaftServer({ clusterId: "bench", nodeId: 1, members });
  const stateMachine = createStateMachine({ state: accountsOf(count), apply });
  const { write, read } = stateMachine;
  const group = await server.addGroup({ groupId: 1, stateMachine, log: new MemoryLog() });
  await group.waitForLeader();
  const transfers = async (): Promise<void> => {
    for (let done = 0; done < TRANSFERS; done += IN_FLIGHT) {
      await Promise.all(Array.from({ length: IN_FLIGHT }, (_, at) => write(7 * (done + at))));
    }
  };
  const plain = accountsOf(count);
  return {
    smallWriteUs: rounded((1000 * (await cpuMs(transfers))) / TRANSFERS),
    plainScanMs: rounded(await cpuMs(() => total(plain))),
    scanningReadMs: rounded(await cpuMs(() => read(total))),
    scanningWriteMs: rounded(await cpuMs(() => write("total"))),
    changingAllMs: rounded(await cpuMs(() => write("interest"))),
  };
}

/** What the proxies of state in memory cost: `createStateMachine` on one node in this process, without disk or network. */
export async function measureLargeState(): Promise<Record<string, number | undefined>> {
  const { smallWriteUs: smallStateWriteUs } = await measure(FEW_ACCOUNTS);
  return { accounts: ACCOUNTS, smallStateWriteUs, ...(await measure(ACCOUNTS)) };
}
