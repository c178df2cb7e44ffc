import type { ServerMechanism } from "@dt/rpc";
import { LoginRefusal, type ClientLogins } from "./client-logins.ts";

/** Name and password in one message (RFC 4616). Only for connections that nobody else can read. */
export function plainMechanism(logins: ClientLogins): ServerMechanism {
  return {
    name: "PLAIN",
    start: ({ socket }) => ({
      step: async (data) => {
        const [actsAs = "", user = "", password = "", ...more] = data.toString("utf8").split("\0");
        if (more.length > 0 || (actsAs !== "" && actsAs !== user)) {
          return { kind: "reject", reason: "a malformed message, or one in the name of another" };
        }
        try {
          const identity = await logins.byPassword(socket, user, password);
          return identity === null
            ? { kind: "reject", reason: `wrong password of "${user}", or no such user` }
            : { kind: "accept", identity, data: Buffer.alloc(0) };
        } catch (error) {
          if (error instanceof LoginRefusal) {
            return { kind: "reject", reason: `${error.message} of "${user}"` };
          }
          throw error;
        }
      },
    }),
  };
}
