import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { rm } from './patient';
import type { ServedMoment } from '../core/ports/vault';
import { vaultError } from './errors';
import { openNoFollow, renameSynced, writeNewFile } from './files';
import { SERVED, TEMP } from './names';
import { newOwner } from './process';
import { makeClusterFolder } from './writer';

const noted = z.object({ moment: z.iso.datetime(), at: z.iso.datetime() });
/** The record is one line, so a larger file is not one. */
const MAX_BYTES = 1024;

/**
 * Reads the last scheduled time that got its backup. Returns undefined if it can't be read: one extra backup is better
 * than a missing one.
 */
export async function readServed(folder: string): Promise<ServedMoment | undefined> {
  const path = join(folder, SERVED);
  try {
    const { moment, at } = noted.parse(JSON.parse(await readLine(path)));
    return { moment: Date.parse(moment), at: Date.parse(at) };
  } catch {
    return undefined;
  }
}

async function readLine(path: string): Promise<string> {
  const stat = await lstat(path);
  if (!stat.isFile() || stat.size > MAX_BYTES) return '';
  const file = await openNoFollow(path);
  try {
    return await file.readFile('utf8');
  } finally {
    await file.close();
  }
}

/**
 * Replaces the record atomically.
 *
 * @throws `vault.…` like other changes of the vault
 */
export async function noteServed(folder: string, { moment, at }: ServedMoment): Promise<void> {
  const path = join(folder, SERVED);
  const temp = `${path}.${newOwner().token}${TEMP}`;
  const text = JSON.stringify({
    moment: new Date(moment).toISOString(),
    at: new Date(at).toISOString(),
  });
  try {
    await makeClusterFolder(folder);
    await writeNewFile(temp, `${text}\n`);
    await renameSynced(temp, path);
  } catch (error) {
    await rm(temp, { force: true }).catch(() => undefined);
    throw vaultError(error, 'Saving the scheduled time', path, 'write');
  }
}
