import { randomBytes } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer, type Server, type Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { CliError } from "../cli-error.ts";

/** In the directory of the cluster, for its owner alone: the port of `dt dev`, and what proves the right to use it. */
const NAME = "dev.port";
const HOST = "127.0.0.1";

/** What a command has come to. */
export interface ControlResponse {
  readonly exitCode: number;
  readonly text: string;
}

/**
 * Takes commands for a local cluster from other terminals of the same user. A request is one line, the token and the words of
 * the command; its answer is a line with the exit code, and the text.
 */
export class ControlPort {
  readonly #file: string;
  readonly #server: Server;

  private constructor(file: string, server: Server) {
    this.#file = file;
    this.#server = server;
  }

  static async open(
    directory: string,
    answer: (words: readonly string[]) => Promise<ControlResponse>,
  ): Promise<ControlPort> {
    const token = randomBytes(16).toString("hex");
    const server = createServer((socket) => {
      socket.on("error", () => socket.destroy());
      createInterface({ input: socket }).once("line", (line) => {
        const [given, ...words] = line.split(" ");
        if (given === token) {
          void answer(words).then((done) => socket.end(`${done.exitCode}\n${done.text}`));
        } else {
          socket.destroy();
        }
      });
    });
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen(0, HOST, resolve);
    });
    const address = server.address();
    const port = typeof address === "object" && address !== null ? address.port : 0;
    const file = join(directory, NAME);
    rmSync(file, { force: true });
    writeFileSync(file, `${port} ${token}\n`, { mode: 0o600 });
    return new ControlPort(file, server);
  }

  close(): void {
    rmSync(this.#file, { force: true });
    this.#server.close();
  }
}

/** Gives a command to the `dt dev` that runs the cluster in a directory. Rejects with DT_CLI_NO_DEV when none does. */
export async function sendCommand(
  directory: string,
  words: readonly string[],
): Promise<ControlResponse> {
  try {
    const [port, token] = readFileSync(join(directory, NAME), "utf8").trim().split(" ");
    const socket: Socket = connect(Number(port), HOST);
    socket.write(`${token} ${words.join(" ")}\n`);
    const [, exitCode, told = ""] = /^(\d+)\n(.*)$/su.exec(await text(socket)) ?? [];
    if (exitCode === undefined) {
      throw new Error("it has ended without an answer");
    }
    return { exitCode: Number(exitCode), text: told };
  } catch (cause) {
    throw new CliError({ code: "DT_CLI_NO_DEV", directory }, { cause });
  }
}
