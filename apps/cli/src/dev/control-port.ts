import { randomBytes } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer, type Server, type Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { CliError } from "../cli-error.ts";

/** File in the cluster's directory with the control port and its token. Only the owner can read it. */
const NAME = "dev.port";
const HOST = "127.0.0.1";

/** The result of a control command. */
export interface ControlResponse {
  readonly exitCode: number;
  readonly text: string;
}

/**
 * Accepts commands for a local cluster from the same user's other terminals. A request is one line with the
 * token and the command. The response is a line with the exit code, followed by the output.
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
    respond: (words: readonly string[]) => Promise<ControlResponse>,
  ): Promise<ControlPort> {
    const token = randomBytes(16).toString("hex");
    const server = createServer((socket) => {
      socket.on("error", () => socket.destroy());
      createInterface({ input: socket }).once("line", (line) => {
        const [given, ...words] = line.split(" ");
        if (given === token) {
          void respond(words).then((done) => socket.end(`${done.exitCode}\n${done.text}`));
        } else {
          socket.destroy();
        }
      });
    });
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen({ host: HOST, port: 0, exclusive: true }, resolve);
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

/**
 * Sends a command to the `dt dev` that runs the cluster in `directory`. Rejects with DT_CLI_NO_DEV if there is none.
 */
export async function sendCommand(
  directory: string,
  words: readonly string[],
): Promise<ControlResponse> {
  try {
    const [port, token] = readFileSync(join(directory, NAME), "utf8").trim().split(" ");
    const socket: Socket = connect(Number(port), HOST);
    socket.write(`${token} ${words.join(" ")}\n`);
    const [, exitCode, output = ""] = /^(\d+)\n(.*)$/su.exec(await text(socket)) ?? [];
    if (exitCode === undefined) {
      throw new Error("the connection closed without a response");
    }
    return { exitCode: Number(exitCode), text: output };
  } catch (cause) {
    throw new CliError({ code: "DT_CLI_NO_DEV", directory }, { cause });
  }
}
