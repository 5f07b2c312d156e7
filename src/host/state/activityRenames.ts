// Activities are never rewritten, so the renames of their clusters are stored next to them.
import { join } from 'node:path';
import * as z from 'zod';
import { currentNameOf } from '../../core/backups/renamedClusters';
import type { Activity } from '../../core/operations/activity';
import { samePath } from '../../core/util/paths';
import { tryReadJsonRecord, writePrivateFile } from '../fs/jsonRecord';

const KEPT_RENAMES = 100;

const renameSchema = z.object({
  from: z.string(),
  to: z.string(),
  at: z.string(),
  /** See `Activity.from`. */
  configFolder: z.string(),
});

const pathIn = (folder: string) => join(folder, 'renames.json');

async function readRenames(folder: string) {
  return (await tryReadJsonRecord(pathIn(folder), z.array(renameSchema))) ?? [];
}

/** @param folder that of the activity log */
export async function addActivityRename(folder: string, rename: z.infer<typeof renameSchema>) {
  const renames = [...(await readRenames(folder)), rename];
  await writePrivateFile(pathIn(folder), JSON.stringify(renames.slice(-KEPT_RENAMES)));
}

/** Gives each activity the name that its cluster has today. */
export async function withCurrentNames(folder: string, activities: readonly Activity[]) {
  const renames = await readRenames(folder);
  return activities.map((activity): Activity => {
    const { cluster, from, started } = activity;
    const own = renames.filter(({ configFolder }) => !from || samePath(configFolder, from));
    return { ...activity, cluster: currentNameOf(own, cluster, started) };
  });
}
