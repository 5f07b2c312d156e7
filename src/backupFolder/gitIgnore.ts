import { appendFile, lstat } from 'node:fs/promises';
import { join } from 'node:path';
import { succeeds } from '../core/util/catchErrors';
import { writeNewFile } from '../host/fs/files';
import { readSmallText } from '../host/fs/smallFile';
import { IDENTITY_FILE, KNOWN_IDS_FOLDER, RENAMES_FILE } from './names';

const GIT_IGNORE = '.gitignore';
/** It also tells our file from the user's. */
const HEADING = '# Backups contain secrets. Cluster Backup writes this file.';
const OWN_ENTRIES = [GIT_IGNORE, IDENTITY_FILE, KNOWN_IDS_FOLDER, RENAMES_FILE];

/**
 * Keeps Git from taking a cluster's folder, which must exist. The backup folder may also have the user's files, so only
 * ours are named. If it is the root of a repository, or has the user's `.gitignore`, the cluster's folder gets the file.
 * Never fails, because the backups exist either way.
 */
export async function hideFromGit(root: string, cluster: string): Promise<void> {
  const path = join(root, GIT_IGNORE);
  const line = `/${cluster}/`;
  if (!(await succeeds(lstat(join(root, '.git')))))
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
  await succeeds(writeNewFile(path, [HEADING, ...patterns, ''].join('\n')));
}
