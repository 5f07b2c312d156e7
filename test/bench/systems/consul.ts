import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { requestOk } from '../../integration/consul/support';
import { CLI } from '../../integration/cli/support/cliWorkspace';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { ensureGpg } from '../../programs/tools/gpg';
import { type BenchRow, type Measured, measureCommand, sideBySide } from '../measure';

const SMALL_ROWS = [
  'Back up 200 Consul keys',
  'Restore 200 Consul keys',
  'Restore one of 200 Consul keys',
] as const;
const LARGE_ROWS = [
  'Back up 100,000 Consul keys',
  'Restore 100,000 Consul keys',
  'Restore one of 100,000 Consul keys',
] as const;

const KEYS_PER_TRANSACTION = 64;
const keyName = (key: number) => `app/team${key % 17}/key${key}`;

const GPG = '"$GPG" --batch --yes --quiet --pinentry-mode loopback --passphrase-file passphrase';
const saveAs = (name: string) =>
  `consul snapshot save ${name}.snap; ${GPG} -z 0 -o ${name}.gpg -c ${name}.snap`;
const THEIR_BACKUP = saveAs('good');
const THEIR_RESTORE = `${saveAs('safety')}; ${GPG} -o plain.snap -d good.gpg; consul snapshot restore plain.snap`;

/** A real Consul, which its own commands and our command line back up with the same passphrase. */
class ConsulSite {
  constructor(
    private readonly consul: RunningConsul,
    private readonly env: Readonly<Record<string, string>>,
  ) {}

  /** Gives each key a new value of 1 kB. */
  async fill(keys: number): Promise<void> {
    for (let first = 0; first < keys; first += KEYS_PER_TRANSACTION) {
      const length = Math.min(KEYS_PER_TRANSACTION, keys - first);
      const operations = Array.from({ length }, (_, at) => ({
        KV: {
          Verb: 'set',
          Key: keyName(first + at),
          Value: btoa(randomBytes(512).toString('hex')),
        },
      }));
      await requestOk(this.consul, 'PUT', '/v1/txn', operations);
    }
  }

  async afterLoss(restore: () => Promise<Measured>): Promise<Measured> {
    await requestOk(this.consul, 'DELETE', `/v1/kv/${keyName(0)}`);
    const run = await restore();
    await requestOk(this.consul, 'GET', `/v1/kv/${keyName(0)}`);
    return run;
  }

  theirs(script: string) {
    return this.measure('sh', ['-ec', `cd "$HOME"; ${script}`]);
  }

  ours(...args: string[]) {
    return this.measure(process.execPath, [CLI, '--quiet', ...args]);
  }

  async backUp(): Promise<Measured & { id: string }> {
    const run = await this.ours('backup', 'prod');
    return { ...run, id: run.out.trim() };
  }

  /** After a restore, Consul reports no health for two seconds. No command pays for that, or for earlier writes. */
  private async measure(program: string, args: string[]) {
    await measureCommand('sync', [], {});
    await this.consul.waitForHealth(true);
    return measureCommand(program, args, this.env);
  }
}

async function withKeys(keys: number, work: (site: ConsulSite) => Promise<BenchRow[]>) {
  const home = await temporaryFolder('bench');
  const consul = await startConsul();
  try {
    const encryption = { passphrase: { env: 'PASSPHRASE' } };
    const clusters = { prod: { system: 'consul', address: consul.address, encryption } };
    const PASSPHRASE = 'a long made-up passphrase';
    await writeFile(join(home.path, 'cluster-backup.jsonc'), JSON.stringify({ clusters }));
    await writeFile(join(home.path, 'passphrase'), PASSPHRASE);
    const site = new ConsulSite(consul, {
      PATH: `${dirname(consul.program)}:${process.env['PATH'] ?? ''}`,
      HOME: home.path,
      CLUSTER_BACKUP_HOME: home.path,
      CONSUL_HTTP_ADDR: consul.address,
      GPG: await ensureGpg(),
      PASSPHRASE,
    });
    await site.fill(keys);
    return await work(site);
  } finally {
    await consul.stop();
    await home.remove();
  }
}

/** Compares with a share of the time of `consul snapshot` and gpg, and an allowance. */
function besideTheirs(
  what: string,
  { floor, ours }: { floor: Measured; ours: Measured },
  { share = 1, moreMs }: { share?: number; moreMs: number },
): BenchRow {
  const theirs = `${share === 1 ? '' : `${share} of `}their ${floor.ms.toFixed(0)} ms`;
  const floorValue = floor.ms * share + moreMs;
  return {
    what,
    floor: `${theirs} and ${moreMs} ms`,
    floorValue,
    ours: ours.ms,
    unit: 'ms',
    atMost: 1,
  };
}

/** @returns also a backup of the keys as they are afterwards */
async function backupAndRestoreRows(
  site: ConsulSite,
  names: readonly [string, string, string],
  turns: number,
) {
  let id = '';
  const backups = await sideBySide<Measured>(
    () => site.theirs(THEIR_BACKUP),
    async () => {
      const made = await site.backUp();
      id = made.id;
      return made;
    },
    turns,
  );
  const restore = (...args: string[]) =>
    site.afterLoss(() => site.ours('restore', id, '--yes', ...args));
  const restores = await sideBySide(
    () => site.afterLoss(() => site.theirs(THEIR_RESTORE)),
    restore,
    turns,
  );
  const oneKey = await sideBySide(
    () => Promise.resolve(restores.floor),
    () => restore('--only', `kv/${keyName(0)}`),
    turns,
  );
  const rows = [
    besideTheirs(names[0], backups, { moreMs: 300 }),
    besideTheirs(names[1], restores, { moreMs: 1000 }),
    besideTheirs(names[2], oneKey, { share: 0.5, moreMs: 500 }),
  ];
  return { rows, id };
}

/** Of the child processes that have ended. Linux counts hundredths of a second. */
async function childrenCpuMs(): Promise<number> {
  const [, fields = ''] = (await readFile('/proc/self/stat', 'utf8')).split(') ');
  const [user = NaN, system = NaN] = fields.split(' ').slice(13, 15).map(Number);
  return (user + system) * 10;
}

async function planRows(site: ConsulSite): Promise<BenchRow[]> {
  const { id } = await site.backUp();
  await site.fill(10_000);
  const before = await childrenCpuMs();
  await site.ours('restore', id, '--only', 'kv/', '--dry-run');
  const ours = (await childrenCpuMs()) - before;
  const what = 'Plan --only kv/ of 10,000 Consul keys: CPU';
  return [{ what, floor: 'the limit', floorValue: 2000, ours, unit: 'ms', atMost: 1 }];
}

async function largeRows(site: ConsulSite): Promise<BenchRow[]> {
  const { rows, id } = await backupAndRestoreRows(site, LARGE_ROWS, 2);
  await site.fill(100_000);
  const { rss } = await site.ours('undo', id, (await site.backUp()).id, '--dry-run');
  const what = 'Plan an undo of 100,000 Consul keys: memory';
  return [...rows, { what, floor: 'the limit', floorValue: 250, ours: rss, unit: 'MB', atMost: 1 }];
}

export const parts = {
  small: () =>
    withKeys(200, async (site) => (await backupAndRestoreRows(site, SMALL_ROWS, 3)).rows),
  plan: () => withKeys(10_000, planRows),
  large: () => withKeys(100_000, largeRows),
};

/** Compares encrypted backups and restores with `consul snapshot` and gpg, and measures large plans. */
export async function bench(): Promise<BenchRow[]> {
  return [...(await parts.small()), ...(await parts.plan()), ...(await parts.large())];
}
