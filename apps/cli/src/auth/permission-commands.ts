import {
  ClusterAcl,
  CONFIG_GROUP_ID,
  PERMISSIONS,
  type Permission,
  type AclRules,
} from "@dt/cluster";
import { ReleaseKeys } from "@dt/kv/internal";
import { Argument, InvalidArgumentError, Option, type Command } from "commander";
import { errorCodeOf } from "@dt/codec/internal";
import type { CliContext } from "../cli-context.ts";
import { adminCommand, type AdminCommandOptions } from "../cluster/admin.ts";
import { withCluster } from "../client/connect.ts";
import { CliExit } from "../exit-code.ts";
import { trimKey } from "../kv/trim-key.ts";
import { formatTable, type OutputOptions, printOutput } from "../output.ts";
import { print } from "../terminal.ts";
import { positiveInteger, splitList } from "../arguments.ts";

interface GroupOptions extends AdminCommandOptions {
  readonly group: number;
}

interface SpaceOptions extends GroupOptions {
  readonly topic: boolean;
  readonly namespace?: boolean;
}

interface QuotaOptions extends GroupOptions {
  readonly keys?: number;
  readonly bytes?: number;
  readonly remove: boolean;
}

interface UserOptions extends AdminCommandOptions {
  readonly add: readonly string[];
  readonly remove: readonly string[];
  readonly force: boolean;
}

const ROLE = new Argument("<role>", "role name; the first grant creates the role");
const PREFIX = new Argument("[prefix]", "a key and everything below it; default: all keys").default(
  "",
);
const PERMISSION = new Argument(
  "<permission>",
  "write includes read; admin and create include write",
).choices([...PERMISSIONS]);

const NAMESPACE = new Option(
  "--namespace",
  "treat the prefix as a config namespace, without the namespaces below it",
).conflicts(["topic", "group"]);

export function registerPermissionCommands(auth: Command, context: CliContext): void {
  adminCommand(auth, "enable")
    .description(
      "enforce permissions, as a cluster that was founded with logins does from its start",
    )
    .action((options: AdminCommandOptions) => change(context, options, (acl) => acl.turn(true)));
  adminCommand(auth, "disable")
    .description(
      "stop enforcing permissions: every authenticated user may read and write everything",
    )
    .action((options: AdminCommandOptions) => change(context, options, (acl) => acl.turn(false)));
  adminCommand(auth, "user")
    .description("add or remove a user's roles; without a user, list all users")
    .argument("[user]", "kind:name, such as scram:alice, token:ci or mtls:node-1")
    .option("--add <roles>", "roles to add, separated by commas", splitList, [])
    .option(
      "--remove <roles>",
      "roles to remove, separated by commas; exits with 3 if the user lacks one",
      splitList,
      [],
    )
    .option("--force", "add roles although the user, token or role does not exist yet", false)
    .action((user: string | undefined, options: UserOptions) =>
      userCommand(context, user, options),
    );
  adminCommand(auth, "role")
    .description("show the permissions of one role or of all roles")
    .argument("[role]", "role name")
    .action((role: string | undefined, options: AdminCommandOptions) =>
      show(context, options, (permissions) => printRoles(context, options, permissions, role)),
    );
  spaceCommand(auth, "grant")
    .description(
      "grant a role a permission on a prefix; replaces its previous permission on that prefix",
    )
    .addArgument(ROLE)
    .addArgument(PERMISSION)
    .argument("<prefix>", "a key and everything below it; / for all keys or topics", grantedPrefix)
    .addOption(NAMESPACE)
    .action(async (role: string, right: Permission, prefix: string, options: SpaceOptions) => {
      await changeEach(context, prefix, options, (acl, key) =>
        acl.grant(role, right, key || "/", spaceOf(options)),
      );
      await noteEnforcement(context, await readRules(context, options).catch(unlessDenied));
    });
  spaceCommand(auth, "revoke")
    .description(
      "revoke a role's permission on a prefix; exits with 3 if it has none on exactly that prefix",
    )
    .addArgument(ROLE)
    .addArgument(PREFIX)
    .addOption(NAMESPACE)
    .action(async (role: string, prefix: string, options: SpaceOptions) => {
      const isChanged = await changeEach(
        context,
        prefix,
        options,
        async (acl, key) =>
          (await acl.revoke(role, key, spaceOf(options))) ||
          revokeBytePrefix(acl, role, prefix, options),
      );
      if (!isChanged) {
        await notFound(
          context,
          `role ${role} has no permission on exactly ${prefix || "/"}; list them with dt auth role`,
        );
      }
    });
  groupCommand(auth, "quota")
    .description("set a quota on a prefix; without limits, list all quotas")
    .addArgument(PREFIX)
    .option("--keys <n>", "maximum number of values below the prefix", positiveInteger)
    .option("--bytes <n>", "maximum total size of those keys and values", positiveInteger)
    .option("--remove", "remove the quota", false)
    .action((prefix: string, options: QuotaOptions) => quotaCommand(context, prefix, options));
  spaceCommand(auth, "can-i")
    .description("check a permission and show the reason; exits with 1 if it is denied")
    .addArgument(PERMISSION)
    .addArgument(PREFIX)
    .option("--as <user>", "check for another user (administrators only)")
    .action((right: Permission, key: string, options: SpaceOptions & { readonly as?: string }) =>
      canI(context, right, key, options),
    );
}

/** An unset shell variable must not grant everything. */
function grantedPrefix(text: string): string {
  if (text === "") {
    throw new InvalidArgumentError("The prefix is empty. Write / for all keys or topics.");
  }
  return text;
}

/** Changes the permission on a prefix, or on each key of a namespace. */
async function changeEach(
  context: CliContext,
  prefix: string,
  options: SpaceOptions,
  apply: (acl: ClusterAcl, key: string) => Promise<number>,
): Promise<boolean> {
  const keys =
    options.namespace === true ? new ReleaseKeys(trimKey(prefix)).own : [trimKey(prefix)];
  let revision = 0;
  await change(context, options, async (acl) => {
    for (const key of keys) {
      revision = Math.max(revision, await apply(acl, key));
    }
    return revision;
  });
  return revision > 0;
}

/** A mistyped name leaves the access as it was, so it must not look like a success. */
async function notFound(context: CliContext, reason: string): Promise<void> {
  await print(context.terminal.stderr, `dt: ${reason}\n`);
  context.exitCode = CliExit.notFound;
}

function groupCommand(auth: Command, name: string): Command {
  return adminCommand(auth, name).option(
    "--group <id>",
    "the group that holds the tree",
    positiveInteger,
    CONFIG_GROUP_ID,
  );
}

function spaceCommand(auth: Command, name: string): Command {
  return groupCommand(auth, name).option("--topic", "treat the prefix as a topic name", false);
}

/** Resolves with 0 if the role has no such byte prefix, or if the caller is no administrator and cannot see it. */
async function revokeBytePrefix(
  acl: ClusterAcl,
  role: string,
  prefix: string,
  { group }: SpaceOptions,
): Promise<number> {
  if (group === CONFIG_GROUP_ID) {
    return 0;
  }
  const shown = await acl.show().catch(unlessDenied);
  const grants = shown?.roles.find(({ name }) => name === role)?.grants ?? [];
  const isHeld = grants.some(
    (each) => each.isBytePrefix === true && each.groupId === group && each.prefix === prefix,
  );
  return isHeld ? acl.setBytePrefix(role, null, prefix, group) : 0;
}

/** Only administrators may read the ACL. */
function unlessDenied(error: unknown): Promise<null> {
  return errorCodeOf(error) === "DT_SERVER_RIGHTS_DENIED"
    ? Promise.resolve(null)
    : Promise.reject(error);
}

function spaceOf({ topic, group }: SpaceOptions): number | "topics" {
  return topic ? "topics" : group;
}

async function userCommand(
  context: CliContext,
  user: string | undefined,
  options: UserOptions,
): Promise<void> {
  const { add, remove } = options;
  if (user === undefined || add.length + remove.length === 0) {
    await show(context, options, (permissions) => printUsers(context, options, permissions, user));
    return;
  }
  const rules = await readRules(context, options);
  if (add.length > 0 && !options.force) {
    const { lacksLogin } = await withCluster(context, options, true, (client) =>
      new ClusterAcl(client).canI({ right: "read", key: "", user }),
    );
    if (lacksLogin) {
      await notFound(
        context,
        `${user} is not in the leader's users or tokens file, and nothing was changed; check the name, or pass --force for a login that you have just added or will add`,
      );
      return;
    }
    const unknown = add.find((role) => !rules.roles.some(({ name }) => name === role));
    if (unknown !== undefined) {
      await notFound(
        context,
        `role ${unknown} does not exist, and nothing was changed; list the roles with dt auth role, create it with dt auth grant, or pass --force`,
      );
      return;
    }
  }
  await change(context, options, (acl) => acl.assign(user, add, remove));
  const held = rules.users.find(({ name }) => name === user)?.roles ?? [];
  for (const role of remove.filter((removed) => !held.includes(removed))) {
    await notFound(
      context,
      `${user} did not have the role ${role}; list the users with dt auth user`,
    );
  }
  await noteEnforcement(context, rules);
}

async function quotaCommand(
  context: CliContext,
  prefix: string,
  options: QuotaOptions,
): Promise<void> {
  const { keys: maxKeys, bytes: maxBytes, group: groupId, remove } = options;
  if (remove || maxKeys !== undefined || maxBytes !== undefined) {
    const key = trimKey(prefix);
    await change(context, options, async (acl) => {
      if (remove) {
        return acl.limit(key, { groupId });
      }
      const { quotas } = await acl.show();
      const before = quotas.find((quota) => quota.prefix === key && quota.groupId === groupId);
      // A limit that is not given keeps its value.
      return acl.limit(key, {
        maxKeys: maxKeys ?? before?.maxKeys,
        maxBytes: maxBytes ?? before?.maxBytes,
        groupId,
      });
    });
    return;
  }
  const { quotas } = await readRules(context, options);
  const rows = quotas.map((quota) => [
    quota.prefix || "/",
    quota.maxKeys || "any",
    quota.maxBytes || "any",
    quota.groupId,
  ]);
  await printOutput(context, options, quotas, () =>
    formatTable(["prefix", "keys", "bytes", "group"], rows),
  );
}

async function canI(
  context: CliContext,
  right: Permission,
  key: string,
  options: SpaceOptions & { readonly as?: string },
): Promise<void> {
  const { as: user } = options;
  // In a flat store, a leading slash is part of the key.
  const asked = options.group === CONFIG_GROUP_ID ? trimKey(key) : key;
  const response = await withCluster(context, options, true, (client) =>
    new ClusterAcl(client).canI({ right, key: asked, of: spaceOf(options), user }),
  );
  const { isAllowed, reason } = response;
  await printOutput(
    context,
    options,
    { isAllowed, user: response.user, reason },
    () => `${isAllowed ? "yes" : "no"}: ${response.user}: ${reason}\n`,
  );
  if (!isAllowed) {
    context.exitCode = CliExit.failed;
  }
}

async function change(
  context: CliContext,
  options: AdminCommandOptions,
  run: (acl: ClusterAcl) => Promise<number>,
): Promise<void> {
  const revision = await withCluster(context, options, false, (client) =>
    run(new ClusterAcl(client)),
  );
  const isChanged = revision > 0;
  await printOutput(context, options, { isChanged }, () => (isChanged ? "done\n" : "no change\n"));
}

function readRules(context: CliContext, options: AdminCommandOptions): Promise<AclRules> {
  return withCluster(context, options, true, (client) => new ClusterAcl(client).show());
}

async function show(
  context: CliContext,
  options: AdminCommandOptions,
  printPermissions: (permissions: AclRules) => Promise<void>,
): Promise<void> {
  const permissions = await readRules(context, options);
  await printPermissions(permissions);
  await noteEnforcement(context, permissions);
}

async function noteEnforcement(context: CliContext, rules: AclRules | null): Promise<void> {
  if (rules?.isOn === false) {
    await print(
      context.terminal.stderr,
      "dt: permissions are not enforced; enable them with dt auth enable\n",
    );
  }
}

function printUsers(
  context: CliContext,
  options: OutputOptions,
  { users }: AclRules,
  only: string | undefined,
): Promise<void> {
  const shown = users.filter(({ name }) => only === undefined || name === only);
  const rows = shown.map(({ name, roles }) => [name, roles.join(", ")]);
  return printOutput(context, options, shown, () => formatTable(["user", "roles"], rows));
}

function printRoles(
  context: CliContext,
  options: OutputOptions,
  { roles }: AclRules,
  only: string | undefined,
): Promise<void> {
  const shown = roles.filter(({ name }) => only === undefined || name === only);
  const rows = shown.flatMap(({ name, grants }) =>
    grants.map(({ right, prefix, groupId, isTopic, isBytePrefix }) => [
      name,
      right,
      isBytePrefix === true ? `${prefix} (byte prefix)` : prefix || "/",
      isTopic ? "topics" : groupId,
    ]),
  );
  return printOutput(context, options, shown, () =>
    formatTable(["role", "right", "prefix", "group"], rows),
  );
}
