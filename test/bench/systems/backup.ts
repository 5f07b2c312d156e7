import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ensureGpg } from '../../programs/tools/gpg';
import { startConsul } from '../../programs/consul/server';
import { OperationsClient } from '../../../src/servers/workers/operationsClient';
import { clusterAt, silentLog } from '../../integration/operations/support';
import { benchSnapshot, BENCH_KEYS } from '../../support/snapshots/benchSnapshot';
import {
  benchFolder,
  type BenchRow,
  measure,
  memory,
  runMeasuredTask,
  sideBySide,
} from '../measure';

const PASSPHRASE = 'a passphrase for the bench';

/** `curl … | gpg --symmetric -z 0 > file`, as an operator would type it, the passphrase on a descriptor. */
async function curlAndGpg(address: string, folder: string): Promise<void> {
  const file = join(folder, `curl-${process.pid}.gpg`);
  const home = join(folder, `gnupg-${process.pid}`);
  await mkdir(home, { mode: 0o700 });
  const gpg = await ensureGpg();
  const command =
    `curl --silent --fail "$1/v1/snapshot" | "$2" --homedir "$3" --batch --pinentry-mode loopback ` +
    `--passphrase-fd 3 --symmetric --cipher-algo AES256 -z 0 -o "$4" 3<<<"$5"`;
  const child = spawn(
    'bash',
    ['-o', 'pipefail', '-c', command, 'bash', address, gpg, home, file, PASSPHRASE],
    {
      stdio: ['ignore', 'inherit', 'inherit'],
    },
  );
  const [code] = (await once(child, 'close')) as [number | null];
  if (code !== 0) throw new Error(`curl and gpg ended with ${String(code)}`);
  await rm(file);
  await rm(home, { recursive: true });
}

/** Runs the complete backup pipeline: hash, verify, encrypt, backup folder, manifest. */
async function ours(address: string, folder: string): Promise<void> {
  const place = {
    folder,
    backupFolder: join(folder, `vault-${process.pid}`),
    activities: join(folder, 'activities'),
    remove: () => Promise.resolve(),
  };
  const fields = { encryption: { passphrase: { secret: 'x' } } };
  const cluster = await clusterAt(place, address, fields, { 'encryption.passphrase': PASSPHRASE });
  // Uses the shipped worker, as the editor does.
  const operations = new OperationsClient(
    join(__dirname, '../../../../dist/workers'),
    { activities: place.activities, state: `${place.folder}/state`, by: 'bench', env: {} },
    silentLog,
  );
  await operations.call('backup', { cluster, origin: { kind: 'manual' } }, { own: true });
  await rm(place.backupFolder, { recursive: true });
}

/** Compares a backup with curl and gpg, on the same real Consul with 200,000 keys. */
export async function bench(): Promise<BenchRow[]> {
  const file = await benchSnapshot(await benchFolder(), BENCH_KEYS, true);
  const folder = await mkdtemp(join(tmpdir(), 'cluster-backup-bench-'));
  const consul = await startConsul();
  try {
    const loaded = await new Promise<number>((resolve, reject) => {
      const curl = spawn('curl', [
        '--silent',
        '--fail',
        '--upload-file',
        file,
        `${consul.address}/v1/snapshot`,
      ]);
      curl.on('error', reject);
      curl.on('close', (code) => resolve(code ?? 1));
    });
    if (loaded !== 0) throw new Error('Consul did not take the snapshot of the bench');
    await consul.waitForLeader(120_000);
    const best = await sideBySide(
      () => measure(__filename, 'curl', consul.address, folder),
      () => measure(__filename, 'ours', consul.address, folder),
      3,
    );
    return [
      {
        what: 'Back up 200,000 keys of Consul',
        floor: 'curl | gpg --symmetric -z 0',
        floorValue: best.floor.ms,
        ours: best.ours.ms,
        unit: 'ms',
      },
      memory('Memory to back them up', best.ours),
    ];
  } finally {
    await consul.stop();
    await rm(folder, { recursive: true, force: true });
  }
}

void runMeasuredTask({ curl: curlAndGpg, ours });
