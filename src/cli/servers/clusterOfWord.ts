import { Writable } from 'node:stream';
import { hasCode, throwIfCancelled } from '../../core/errors';
import { type Cli, createCli } from '../cli';
import { listBackupFolders } from '../lookup/allBackups';
import { isClusterName } from '../lookup/backupArguments';
import { findAnyBackup } from '../lookup/folderBackups';

/** Returns the cluster of this machine that a name or a backup's ID belongs to. It prints and asks nothing. */
export async function clusterOfWord(given: Cli, word: string): Promise<string | undefined> {
  const { signal } = given.context;
  const discard = new Writable({ write: (_chunk, _encoding, done) => done() });
  const terminal = { ...given.terminal, stdout: discard, stderr: discard };
  const options = { json: true, config: await given.configurationFile() };
  const cli = createCli(terminal, given.services, options, signal);
  if (await isClusterName(cli, word)) return word;
  try {
    // Backups outlive their cluster's configuration.
    if ((await listBackupFolders(cli, { name: word, skipImport: true })).length > 0) return word;
    const found = await findAnyBackup(cli, word);
    return 'hosted' in found ? found.config.name : found.list.cluster.name;
  } catch (error) {
    throwIfCancelled(signal);
    // The command itself then lists the matches.
    return hasCode(error, 'cli.ambiguousBackup') ? word : undefined;
  }
}
