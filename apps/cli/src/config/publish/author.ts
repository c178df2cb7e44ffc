import { userInfo } from "node:os";
import { ClusterAcl } from "@dt/cluster";
import type { ReleaseNote } from "@dt/kv";
import type { CliContext } from "../../cli-context.ts";
import { type ConnectOptions, withCluster } from "../../client/connect.ts";
import { resolveSecurity } from "../../client/security-options.ts";

export interface AuthorOptions extends ConnectOptions {
  readonly author?: string;
}

/** With a login, the author is the user that the server has authenticated. Otherwise it is `--author` or the local user. */
export async function authorOf(
  context: CliContext,
  options: AuthorOptions,
): Promise<Pick<ReleaseNote, "author" | "onBehalfOf">> {
  const { author: given } = options;
  const login = await loginName(context, options);
  if (login === "") {
    return { author: given ?? localUser() };
  }
  return { author: login, onBehalfOf: given === login ? undefined : given };
}

/** Returns "" without a login. Only the server knows the owner of a token. */
async function loginName(context: CliContext, options: ConnectOptions): Promise<string> {
  if (resolveSecurity(options, context.terminal).auth === undefined) {
    return "";
  }
  const { user } = await withCluster(context, options, true, (client) =>
    new ClusterAcl(client).canI({ right: "read", key: "" }),
  );
  return user.slice(user.indexOf(":") + 1);
}

function localUser(): string {
  try {
    return userInfo().username;
  } catch {
    // A container may run as a user without a name.
    return `uid ${process.getuid?.() ?? "?"}`;
  }
}
