import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CLI } from '../../integration/cli/support/cliWorkspace';
import { temporaryFolder } from '../../programs/folders';
import { run } from '../../programs/processes';
import { ensureGpg } from '../../programs/tools/gpg';
import { startUpsunPlatform, type UpsunEnvironment } from '../../programs/upsun/platform';
import { exportingCluster, exportVariables } from '../../support/machines/upsunShop';
import { measureCommand, type BenchRow } from '../measure';

/** Half is the dump, with 200 bytes a row. 40% are media of 500 kB, and 10% text files of 10 kB. */
async function fill(main: UpsunEnvironment, megabytes: number): Promise<void> {
  await main.sql(
    'postgresql',
    `CREATE TABLE orders AS SELECT n AS id, n * 7919 % 100000 AS customer,
    to_timestamp(1600000000 + n * 20) AS placed, n % 50000 / 100.0 AS total, md5(n::text)::uuid AS token,
    'Leave the parcel with a neighbour if nobody is at home, and call ' || n * 31 || ' beforehand. Reference ' || n AS note
    FROM generate_series(1::bigint, ${megabytes * 2500}) n; VACUUM FREEZE orders;`,
  );
  await main.shell(`head -c ${megabytes * 400}kB /dev/urandom | split -b 500kB - public/uploads/`);
  await main.shell(
    `seq -f 'Invoice %.0f was paid in full' inf | head -c ${megabytes * 100}kB | split -b 10kB - private/`,
  );
}

async function compare(megabytes: number): Promise<BenchRow[]> {
  const gpg = await ensureGpg();
  const folder = await temporaryFolder('bench');
  const at = (name: string): string => join(folder.path, name);
  const platform = await startUpsunPlatform({ databases: ['postgresql'] });
  const { main } = platform;
  const env = { ...exportVariables(platform), HOME: folder.path, GNUPGHOME: at('gpg') };
  /** No command pays for the writes of the one before. */
  const measure = async (program: string, ...args: string[]) => {
    await run('sync', []);
    return measureCommand(program, args, env);
  };
  try {
    await mkdir(at('gpg'), { mode: 0o700 });
    const clusters = { shop: exportingCluster(platform) };
    await writeFile(at('c.jsonc'), JSON.stringify({ backupFolder: at('backups'), clusters }));
    await fill(main, megabytes);

    const read = `tar -c public/uploads private && PGPASSWORD=${main.password('postgresql')} pg_dump -h postgresql.internal -U main`;
    const pipeline = [
      `ssh -i ${await platform.certifiedKey()} ${main.sshAddress()} '${read}'`,
      'gzip',
      `${gpg} --batch --pinentry-mode loopback --passphrase-fd 3 --symmetric -z 0 -o ${at('by-hand')} 3<<<"$PASSPHRASE"`,
    ];
    const byHand = await measure('bash', '-o', 'pipefail', '-c', pipeline.join(' | '));
    const ours = await measure(
      process.execPath,
      CLI,
      '--config',
      at('c.jsonc'),
      'backup',
      'shop',
      '--mode',
      'export',
    );
    const of = `${megabytes / 1000} GB of Upsun (a mock)`;
    return [
      {
        what: `Export ${of}`,
        floor: 'tar and pg_dump over ssh into gzip and gpg',
        floorValue: byHand.ms,
        ours: ours.ms,
        unit: 'ms',
        atMost: 1.5,
      },
      {
        what: `Memory to export ${of}`,
        floor: 'the limit',
        floorValue: 200,
        ours: ours.rss,
        unit: 'MB',
        atMost: 1,
      },
    ];
  } finally {
    await run('gpgconf', ['--homedir', at('gpg'), '--kill', 'all']).catch(() => undefined);
    await platform.stop();
    await folder.remove();
  }
}

export const parts = { small: () => compare(100) };

/** Compares an encrypted, verified export with the same data over plain ssh. */
export const bench = (): Promise<BenchRow[]> => compare(1000);
