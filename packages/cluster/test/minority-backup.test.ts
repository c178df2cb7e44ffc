import { existsSync } from "node:fs";
import { expect, test } from "vitest";
import { saveBackup } from "../src/index.ts";
import { Site } from "./disaster.kit.ts";

test("a backup from a minority of the data directories needs allowIncomplete", async () => {
  const site = await Site.start(3);
  await site.tree().put("key", "value");
  await site.replicated(1);
  await site.stop();
  const dataDirs = [site.dataDir(1)];
  const file = `${site.dataDir(1)}.backup`;
  await expect(saveBackup(file, { dataDirs })).rejects.toMatchObject({
    code: "DT_SERVER_BACKUP_INCOMPLETE",
  });
  expect(existsSync(file)).toBe(false);
  const { warnings } = await saveBackup(file, { dataDirs, allowIncomplete: true });
  expect(warnings).toMatchObject([{ groupId: 1 }]);
});
