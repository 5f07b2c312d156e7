import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fill, ONE_GB, TEN_GB, type Shape } from './files';
import { memory, type BenchRow, type Measured } from './measure';
import { VOLUME, withSite, type Site } from './site';

const HUNDRED_MB: Shape = { ...ONE_GB, title: '100 MB', folders: 20 };
const FILE = '7/7';
/** As the recovery sheet gets one file. */
const BY_HAND = `gpg --batch --no-autostart --pinentry-mode loopback --passphrase "$PASSPHRASE" -qd "$0"/whole/*.gpg |
  tar -xO --wildcards 'volumes/*.gz' | gzip -dc | tar -xO ./${FILE}`;

type Repairs = Record<'cat' | 'file' | 'rollback', Measured>;
/** A row with a ceiling needs a name that can be searched for. */
type RowNames = Record<'rollback' | 'catInFile' | 'rollbackInFile' | 'memory', string>;

/** Measures what one file of 4 kB costs, when the backup around it is ten times as large. */
export const bench = (): Promise<BenchRow[]> =>
  compare(HUNDRED_MB, ONE_GB, {
    rollback: 'Incremental: roll back, 1 GB',
    catInFile: 'In one file: cat, 1 GB',
    rollbackInFile: 'In one file: roll back, less 10 s, 1 GB',
    memory: 'Memory for repairs, 1 GB',
  });

/** `repair:large` needs 45 GB of disk. */
export const parts = {
  large: () =>
    compare(ONE_GB, TEN_GB, {
      rollback: 'Incremental: roll back, 10 GB',
      catInFile: 'In one file: cat, 10 GB',
      rollbackInFile: 'In one file: roll back, less 10 s, 10 GB',
      memory: 'Memory for repairs, 10 GB',
    }),
};

async function compare(small: Shape, large: Shape, names: RowNames): Promise<BenchRow[]> {
  const before = await withSite(
    async (site) => repair(site, 'prod', await site.backUp()),
    (site) => fill(site, small),
  );
  const { incremental, inFile, byHand } = await withSite(measureBoth, (site) => fill(site, large));
  const row = (
    what: string,
    ours: number,
    floor: [string, Measured],
    atMost: number,
  ): BenchRow => ({
    what,
    floor: floor[0],
    floorValue: floor[1].ms,
    ours,
    unit: 'ms',
    atMost,
  });
  return [
    row(`Incremental: cat, ${large.title}`, incremental.cat.ms, [small.title, before.cat], 2),
    row(
      `Incremental: restore one file, ${large.title}`,
      incremental.file.ms,
      [small.title, before.file],
      2,
    ),
    row(
      `Incremental: that against cat, ${large.title}`,
      incremental.file.ms,
      ['cat', incremental.cat],
      4,
    ),
    row(names.rollback, incremental.rollback.ms, [small.title, before.rollback], 2),
    row(names.catInFile, inFile.cat.ms, ['gpg and tar', byHand], 1.2),
    row(
      `In one file: restore one file, less 5 s, ${large.title}`,
      inFile.file.ms - 5000,
      ['cat', inFile.cat],
      1.3,
    ),
    row(names.rollbackInFile, inFile.rollback.ms - 10_000, ['cat', inFile.cat], 2),
    memory(names.memory, ...[incremental, inFile].flatMap(Object.values<Measured>)),
  ];
}

async function measureBoth(site: Site) {
  const incremental = await repair(site, 'prod', await site.backUp());
  const whole = (await site.cli('backup', 'whole')).out.trim();
  const byHand = await site.measure('sh', ['-c', BY_HAND, site.at.backupFolder]);
  assert.equal(byHand.out, await readFile(join(site.volume.folder, FILE), 'utf8'));
  return { incremental, byHand, inFile: await repair(site, 'whole', whole) };
}

async function repair(site: Site, cluster: string, backup: string): Promise<Repairs> {
  const path = join(site.volume.folder, FILE);
  const saved = await readFile(path, 'utf8');
  const restore = async (only: string) => {
    await writeFile(path, 'broken');
    const choices = ['--to', cluster, '--only', only, '--conflict', 'replace', '--yes'];
    const measured = await site.cli('restore', backup, ...choices);
    assert.equal(await readFile(path, 'utf8'), saved);
    return measured;
  };
  const cat = await site.cli('cat', backup, `${VOLUME}/${FILE}`);
  assert.equal(cat.out, saved);
  return { cat, file: await restore(`${VOLUME}/${FILE}`), rollback: await restore(VOLUME) };
}
