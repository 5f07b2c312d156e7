import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { errnoOf } from '../host/fs/errors';
import { writeNewFile } from '../host/fs/files';
import { readSmallText } from '../host/fs/smallFile';
import { IDENTITY_FILE, KNOWN_IDS_FOLDER, RENAMES_FILE } from './names';
import { lstatIfExists } from './scan';

const GIT_IGNORE = '.gitignore';
/** It also tells our file from the user's. */
const HEADING = '# Backups contain secrets. Cluster Backup writes this file.';
const OWN_ENTRIES = [GIT_IGNORE, IDENTITY_FILE, KNOWN_IDS_FOLDER, RENAMES_FILE];

/**
 * Keeps Git from taking a cluster's folder, which must exist. The backup folder may also have the user's files, so only
 * ours are named. If it is the root of a repository, or has the user's `.gitignore`, the cluster's folder gets the file.
 */
export async function hideFromGit(root: string, cluster: string): Promise<void> {
  const path = join(root, GIT_IGNORE);
  const line = `/${cluster}/`;
  if ((await lstatIfExists(join(root, '.git'))) === undefined)
    await writeUnlessExists(path, [...OWN_ENTRIES.map((name) => `/${name}`), line]);
  const lines = (await readSmallText(path).catch(() => '')).split(/\r?\n/);
  if (lines[0] !== HEADING) await writeUnlessExists(join(root, cluster, GIT_IGNORE), ['*']);
  else if (!lines.includes(line))
    // Another user of a shared backup folder may own the file.
    await appendFile(path, `${line}\n`).catch(() =>
      writeUnlessExists(join(root, cluster, GIT_IGNORE), ['*']),
    );
}

async function writeUnlessExists(path: string, patterns: readonly string[]): Promise<void> {
  await writeNewFile(path, [HEADING, ...patterns, ''].join('\n')).catch((error: unknown) => {
    // Such a folder is read-only or full, which the backup reports if it matters.
    if (errnoOf(error) === undefined) throw error;
  });
}
