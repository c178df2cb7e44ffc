// Runs the commands of docs/operations/deploy.md on the simulated pods. It stands in for kubectl, helm and the StatefulSet controller.
import assert from "node:assert/strict";
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { until } from "@dt/test-kit";
import { parseAllDocuments } from "yaml";

const PAGE = new URL("../../../../../docs/operations/deploy.md", import.meta.url);
/** Supports `kubectl -n dt exec [FLAG] POD -- COMMAND`. */
const KUBECTL = `#!/bin/sh -e
[ "$1 $2 $3" = "-n dt exec" ]
shift 3
case $1 in -i) shift ;; -it) shift; exec < /dev/null ;; *) exec < /dev/null ;; esac
. "./$1.env"
cd "$1"
shift 2
exec "$@"
`;

interface Kubelet {
  /** Holds `bin`, and the volume of each pod under the pod's name. */
  readonly directory: string;
  readonly pods: ChildProcess[];
  variablesOf(pod: number): NodeJS.ProcessEnv;
  start(pod: number): ChildProcess;
  isReady(pod: number): Promise<boolean>;
}

export class DocumentedSteps {
  readonly #kubelet: Kubelet;
  readonly #idleCommand: readonly [string, ...string[]];
  readonly #deletedClaims = new Set<number>();
  #isMaintenance = false;

  constructor(maintenanceFile: string, kubelet: Kubelet) {
    this.#kubelet = kubelet;
    const set = parseAllDocuments(readFileSync(maintenanceFile, "utf8"))
      .map((document) => document.toJS())
      .find(({ kind }) => kind === "StatefulSet");
    const [idle] = set.spec.template.spec.containers;
    assert.equal(idle.workingDir, idle.volumeMounts[0].mountPath);
    assert.doesNotMatch(Object.keys(idle).join(), /Probe|lifecycle/u);
    this.#idleCommand = idle.command;
    writeFileSync(join(kubelet.directory, "bin/kubectl"), KUBECTL, { mode: 0o755 });
    for (const pod of kubelet.pods.keys()) {
      const lines = Object.entries(kubelet.variablesOf(pod)).map(
        ([name, value]) => `export ${name}='${value}'\n`,
      );
      writeFileSync(join(kubelet.directory, `dt-${pod}.env`), lines.join(""));
    }
  }

  /** Runs the code blocks of a section, for the namespace `shop`. */
  async follow(title: string, adapt = (text: string): string => text): Promise<void> {
    const section = readFileSync(PAGE, "utf8")
      .split(/^#+ /mu)
      .find((each) => each.startsWith(title));
    assert.ok(section, title);
    for (const [, block = ""] of adapt(section).matchAll(/```sh\n(.*?)\s*```/gsu)) {
      for (const command of block.includes(" exec ") ? [block] : block.split("\n")) {
        await this.run(command.trim().replaceAll(".dt.svc", ".shop.svc"));
      }
    }
  }

  async run(command: string): Promise<void> {
    const kubelet = this.#kubelet;
    const named = Array.from(command.matchAll(/dt-(\d)\b/gu), ([, pod]) => Number(pod));
    if (command.startsWith("helm -n dt upgrade ")) {
      this.#isMaintenance = command.endsWith("--reuse-values --set maintenance=true");
    } else if (command.startsWith("kubectl -n dt delete pvc ")) {
      named.forEach((pod) => this.#deletedClaims.add(pod));
    } else if (command.startsWith("kubectl -n dt delete pod ")) {
      await Promise.all(named.map((pod) => this.#recreate(pod)));
    } else if (command === "kubectl -n dt rollout status statefulset/dt") {
      for (const pod of this.#isMaintenance ? [] : kubelet.pods.keys()) {
        await until(`the readiness of dt-${pod}`, () => kubelet.isReady(pod));
      }
    } else if (command.includes(" -it ")) {
      // Without a terminal, the command prints a sentence instead of its question.
      const plan = await this.#shell(command).catch(String);
      const [confirmation] = /--confirm ".*"/u.exec(plan) ?? assert.fail(plan);
      await this.#shell(`${command} ${confirmation}`);
    } else {
      await this.#shell(command);
    }
  }

  async #shell(script: string): Promise<string> {
    const { directory: cwd } = this.#kubelet;
    const env = { ...process.env, PATH: `${cwd}/bin:${process.env["PATH"]}` };
    return (await promisify(execFile)("bash", ["-eo", "pipefail", "-c", script], { cwd, env }))
      .stdout;
  }

  async #recreate(pod: number): Promise<void> {
    const { pods, directory } = this.#kubelet;
    if (pods[pod]?.kill("SIGKILL") === true) {
      await once(pods[pod], "close");
    }
    if (this.#deletedClaims.delete(pod)) {
      rmSync(join(directory, `dt-${pod}`), { recursive: true });
    }
    const [program, ...argv] = this.#idleCommand;
    pods[pod] = this.#isMaintenance ? spawn(program, argv) : this.#kubelet.start(pod);
  }
}
