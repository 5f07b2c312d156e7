import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CLI } from '../integration/cli/support/cliWorkspace';
import { repositoryRoot, temporaryFolder } from '../programs/folders';
import { measureCommand, sideBySide, type BenchRow } from './measure';

const TURNS = 10;

/** How many times as long as bare Node each may take. The limit of `list` only keeps it from getting slower. */
const LIMITS: Readonly<Record<string, number | undefined>> = {
  '--help': 4,
  '--config FILE --help': 4,
  list: 10,
  'list --config FILE': 10,
  '--config FILE list': 10,
  'complete -- li': undefined,
  'complete -- show 01': undefined,
};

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
    for (const [line, atMost] of Object.entries(LIMITS)) {
      const args = line.split(' ').map((word) => (word === 'FILE' ? file : word));
      const { floor, ours } = await sideBySide(node(['-e', '']), node([CLI, ...args]), TURNS);
      rows.push({
        what: line,
        floor: 'bare Node',
        floorValue: floor.ms,
        ours: ours.ms,
        unit: 'ms',
        ...(atMost !== undefined && { atMost }),
      });
    }
    return rows;
  } finally {
    await home.remove();
  }
}
