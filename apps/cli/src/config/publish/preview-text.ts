import { KvError, type Audience, type Preview } from "@dt/kv";
import { print, printable, type Terminal } from "../../terminal.ts";
import { changeJson, describeTarget, describeValues } from "../release-text.ts";

const SHOWN_NAMES = 20;

/**
 * Prints the changes of each audience to `stream`. The instances that move and the warnings go to stderr.
 * Then throws DT_KV_RELEASE_INVALID if the change violates the schema.
 */
export async function printPreview(
  { stderr }: Terminal,
  stream: Terminal["stdout"],
  { audiences, canaryKeys, keptSecrets, unmatched, violations, rolloutWarning }: Preview,
): Promise<void> {
  const isSplit = new Set(audiences.map(({ from }) => from)).size < audiences.length;
  for (const { from, to, changes } of audiences) {
    if (isSplit) {
      await print(stderr, `moving from ${releaseName(from)} to ${releaseName(to)}\n`);
    }
    const heading = `instances with ${releaseName(from)} get${changes.length === 0 ? " no changes" : ":"}\n`;
    await print(stream, `${audiences.length > 1 ? heading : ""}${describeValues(changes)}`);
  }
  if (violations.length > 0) {
    throw new KvError({
      code: "DT_KV_RELEASE_INVALID",
      problems: violations,
      violatesSchema: true,
    });
  }
  const moves = audiences.filter(({ instances }) => instances.length > 0).map(describeMove);
  const warnings = unmatched.map((rule) => `${describeTarget(rule)} matches no running instance`);
  if (canaryKeys.length > 0) {
    warnings.push(`this spreads the changes of the canary release: ${listNames(canaryKeys)}`);
  }
  if (rolloutWarning !== undefined) {
    warnings.push(rolloutWarning);
  }
  const lines = [
    ...(keptSecrets.length === 0
      ? []
      : [`these secrets keep their values: ${listNames(keptSecrets)}`]),
    ...(moves.length === 0 ? ["this affects no running instance"] : moves),
    ...warnings.map((warning) => `warning: ${warning}`),
  ];
  await print(stderr, lines.map((line) => `dt: ${line}\n`).join(""));
}

function describeMove({ from, to, instances }: Audience): string {
  const who = instances.length === 1 ? "1 instance moves" : `${instances.length} instances move`;
  return `${who} from ${releaseName(from)} to ${releaseName(to)}: ${listNames(instances)}`;
}

export function releaseName(release: number): string {
  return release === 0 ? "no release" : `release ${release}`;
}

export function listNames(names: readonly string[]): string {
  const more = names.length > SHOWN_NAMES ? `, and ${names.length - SHOWN_NAMES} more` : "";
  return printable(`${names.slice(0, SHOWN_NAMES).join(", ")}${more}`);
}

export function audiencesJson({ audiences }: Preview): object[] {
  return audiences.map((audience) => ({ ...audience, changes: audience.changes.map(changeJson) }));
}
