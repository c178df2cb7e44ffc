import { execFile, spawn } from "node:child_process";
import { promisify } from "node:util";
import { needsPrograms, until } from "@dt/test-kit";
import { expect, onTestFinished, test } from "vitest";
import { startEtcd } from "./start-etcd.ts";
import { startStore } from "./start-store.ts";

const run = promisify(execFile);

const PATIENT = ["--dial-timeout", "60s", "--command-timeout", "60s"];

/** Returns the output and exit code of etcdctl. */
async function etcdctl(
  address: string,
  args: readonly string[],
  input: string = "",
): Promise<string> {
  const running = run("etcdctl", ["--endpoints", address, ...PATIENT, ...args], {
    env: { ...process.env, ETCDCTL_API: "3" },
  });
  running.child.stdin?.end(input);
  const { stdout, stderr, code } = await running.then(
    (done) => ({ ...done, code: 0 }),
    (error: { stdout: string; stderr: string; code: number }) => error,
  );
  // Newer versions log errors as JSON that includes the address.
  const error = /"error":"(?<text>.*?)"\}|Error: (?<plain>.*)/u.exec(stderr)?.groups ?? {};
  return `${stdout}${error["text"] ?? error["plain"] ?? ""}[${code}]`;
}

const COMMANDS: readonly (readonly [args: readonly string[], input?: string])[] = [
  [["put", "/a", "1"]],
  [["put", "/a/b", "2"]],
  [["put", "a//b", "3"]],
  [["get", "/a"]],
  [["get", "/", "--prefix"]],
  [["get", "", "--prefix", "--keys-only"]],
  [["get", "/a", "/b", "--limit", "1"]],
  [["get", "a", "--from-key"]],
  [["get", "/", "--prefix", "--order", "DESCEND", "--sort-by", "CREATE"]],
  [["put", "/a", "4", "--prev-kv"]],
  [["get", "/a", "--rev", "2"]],
  [["get", "/a", "--rev", "1000"]],
  [["get", "nothing"]],
  [["put", "nothing", "--ignore-value"]],
  [["put", "x", "1", "--lease", "123"]],
  [["txn"], 'value("/a") = "4"\n\nput t 1\nget /a\n\nput t 2\n\n'],
  [["txn"], 'version("/a") > "7"\n\nput t 1\n\nget t\ndel t\n\n'],
  [["txn"], "\nput t 1\nput t 2\n\n\n"],
  [["del", "/a", "--prefix", "--prev-kv"]],
  [["del", "nothing"]],
  [["compaction", "4"]],
  [["compaction", "4000"]],
  [["get", "/a", "--rev", "2"]],
  [["lease", "timetolive", "123"]],
  [["lease", "revoke", "123"]],
  [["lock", "name", "echo", "held"]],
  [["endpoint", "health"]],
  [["put", "", "x"]],
  [["put", "q", "x", "--lease", "zz"]],
  [["lease", "keep-alive", "77", "--once"]],
  [["watch", "k", "--rev", "1"]],
  [["alarm", "list"]],
  [["defrag"]],
];

test(
  "etcdctl prints the same output as with etcd",
  needsPrograms("etcd", "etcdctl"),
  async (context) => {
    const etcd = await startEtcd(context);
    const addresses = await startStore();
    const [own = ""] = addresses;
    for (const [args, input] of COMMANDS) {
      const mine = await etcdctl(own, args, input);
      const theirs = await etcdctl(etcd, args, input);
      const plain = (text: string): string =>
        text
          .replaceAll(own, "ADDRESS")
          .replaceAll(etcd, "ADDRESS")
          .replace(/took = [^ ]*/u, "took")
          .replace(/committed proposal: took .*/u, "committed");
      expect.soft(plain(mine), args.join(" ")).toBe(plain(theirs));
    }
  },
);

/** Interrupts etcdctl after `lines` lines of output. Returns the output and exit code. */
async function interrupted(
  address: string,
  args: readonly string[],
  lines: number,
  meanwhile: () => Promise<unknown> = async () => null,
): Promise<string> {
  const child = spawn("etcdctl", ["--endpoints", address, ...PATIENT, ...args], {
    env: { ...process.env, ETCDCTL_API: "3" },
    stdio: ["pipe", "pipe", "ignore"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  let text = "";
  child.stdout.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
  const ended = new Promise<string>((resolve) => {
    child.once("exit", (code, signal) => resolve(String(code ?? signal)));
  });
  await until(args.join(" "), async () => {
    await meanwhile();
    return text.split("\n").length > lines ? true : null;
  });
  child.kill("SIGINT");
  return `${text.split("\n").slice(0, lines).join("\n")}[${await ended}]`;
}

test(
  "etcdctl watches, elects and holds a lease as with etcd",
  needsPrograms("etcd", "etcdctl"),
  async (context) => {
    const etcd = await startEtcd(context);
    const addresses = await startStore();
    const seen: string[][] = [];
    for (const address of [addresses[0] ?? "", etcd]) {
      const granted = await etcdctl(address, ["lease", "grant", "60"]);
      const lease = /lease (?<id>[0-9a-f]+) /u.exec(granted)?.groups?.["id"] ?? "";
      await etcdctl(address, ["put", "k", "1"]);
      await etcdctl(address, ["put", "k", "2", "--lease", lease]);
      await etcdctl(address, ["del", "k"]);
      const texts = [
        await interrupted(address, ["watch", "k", "--rev", "2", "--prev-kv"], 13),
        // Repeats the put until the watch has started.
        await interrupted(address, ["watch", "k"], 3, () => etcdctl(address, ["put", "k", "v"])),
        await interrupted(address, ["elect", "head", "me"], 2),
        await interrupted(address, ["lease", "keep-alive", lease], 1),
        await etcdctl(address, ["txn", "-i"], 'value("k") = "v"\n\nget k\n\n\n'),
        await etcdctl(address, ["endpoint", "status"]),
        await etcdctl(address, ["member", "list"]),
      ];
      seen.push(
        texts.map((text) =>
          text
            .replaceAll(/\b(?=[0-9a-f]*\d)[0-9a-f]{9,16}\b/gu, "ID")
            .replaceAll(address, "ADDRESS"),
        ),
      );
    }
    const [mine = [], theirs = []] = seen;
    expect(mine.slice(0, 5)).toEqual(theirs.slice(0, 5));
    const without = (fields: readonly number[], text = ""): string[] =>
      text.split(", ").map((field, at) => (fields.includes(at) ? "OWN" : field));
    // ID, version, size, term, index and applied index.
    const ofStatus = [1, 2, 3, 6, 7, 8];
    expect(without(ofStatus, mine[5])).toEqual(without(ofStatus, theirs[5]));
    expect(mine[5]?.split(", ")[3]).toMatch(/^[1-9][\d.]* [kM]B$/u);
    // ID, name and peer address.
    expect(without([0, 2, 3], mine[6])).toEqual(without([0, 2, 3], theirs[6]));
  },
);

test("etcdctl transfers leadership", needsPrograms("etcdctl"), async () => {
  const addresses = await startStore(3);
  const all = addresses.join(",");
  const leaderOf = async (): Promise<string> => {
    const response = await fetch(`http://${addresses[0]}/v3/maintenance/status`, {
      method: "POST",
    });
    return ((await response.json()) as { readonly leader: string }).leader;
  };
  expect(await etcdctl(all, ["put", "a", "1"])).toBe("OK\n[0]");
  // A transfer may time out on a busy machine.
  await until("a move", async () => {
    const from = await leaderOf();
    const to = from === "3" ? "1" : "3";
    const text = await etcdctl(all, ["move-leader", to]);
    const isMoved = text === `Leadership transferred from ${from} to ${to}\n[0]`;
    return isMoved && (await leaderOf()) === to ? true : null;
  });
  expect(await etcdctl(all, ["move-leader", "9"])).toContain("bad leader transferee");
});

test(
  "etcdctl make-mirror copies the keys of an etcd and its later changes",
  needsPrograms("etcd", "etcdctl"),
  async (context) => {
    const etcd = await startEtcd(context);
    const addresses = await startStore();
    const [own = ""] = addresses;
    const all = (address: string): Promise<string> => etcdctl(address, ["get", "", "--prefix"]);
    const untilAlike = async (): Promise<void> => {
      const wanted = await all(etcd);
      await until("the same keys", async () => ((await all(own)) === wanted ? true : null));
    };
    await etcdctl(etcd, ["put", "/app/color", "blue"]);
    await etcdctl(etcd, ["put", "/app/size", "9"]);
    await interrupted(etcd, ["make-mirror", own], 0, async () => {
      await untilAlike();
      await etcdctl(etcd, ["put", "/app/color", "red"]);
      await etcdctl(etcd, ["del", "/app/size"]);
      await etcdctl(etcd, ["txn"], "\nput x 1\nput y 2\n\n\n");
      await untilAlike();
    });
    expect(await all(own)).toBe("/app/color\nred\nx\n1\ny\n2\n[0]");
  },
);
