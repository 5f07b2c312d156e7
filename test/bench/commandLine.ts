import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CLI } from '../integration/cli/support/cliWorkspace';
import { repositoryRoot, temporaryFolder } from '../programs/folders';
import { measureCommand, sideBySide, type BenchRow } from './measure';

const TURNS = 10;

const WITH_TARGET = [
  '--help',
  '--config FILE --help',
  'list',
  'list --config FILE',
  '--config FILE list',
];
const WITHOUT_TARGET = ['complete -- li', 'complete -- show 01'];

/** Compares quick commands with bare Node. The configuration has one cluster, which has two backups. */
export async function bench(): Promise<BenchRow[]> {
  const home = await temporaryFolder('bench');
  const node = (args: readonly string[]) => () =>
    measureCommand(process.execPath, args, { CLUSTER_BACKUP_HOME: home.path });
  try {
    const file = join(home.path, 'cluster-backup.jsonc');
    const prod = { system: 'consul', address: `unix://${home.path}/unused.sock` };
    await writeFile(file, JSON.stringify({ clusters: { prod } }));
    const backupFolder = join(repositoryRoot, 'test/support/stored/version1/vault');
    await cp(backupFolder, join(home.path, 'vault'), { recursive: true });
    const rows: BenchRow[] = [];
    for (const line of [...WITH_TARGET, ...WITHOUT_TARGET]) {
      const args = line.split(' ').map((word) => (word === 'FILE' ? file : word));
      const { floor, ours } = await sideBySide(node(['-e', '']), node([CLI, ...args]), TURNS);
      rows.push({
        what: line,
        floor: 'bare Node',
        floorValue: floor.ms,
        ours: ours.ms,
        unit: 'ms',
        ...(WITH_TARGET.includes(line) && { atMost: 4 }),
      });
    }
    return rows;
  } finally {
    await home.remove();
  }
}
