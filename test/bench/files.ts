import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { memory, type BenchRow, type Measured } from './measure';
import { withSite, type Site } from './site';

/** Each folder has 100 text files, and one of random bytes. */
export interface Shape {
  title: string;
  folders: number;
  textBytes: number;
  mediaBytes: number;
}

export const ONE_GB: Shape = {
  title: '1 GB',
  folders: 200,
  textBytes: 4000,
  mediaBytes: 4_600_000,
};
export const TEN_GB: Shape = { ...ONE_GB, title: '10 GB', folders: 2000 };
const SMALL_FILES = { textBytes: 100, mediaBytes: 0 };
/** A backup in one file lists its files for the index. */
const MILLION_FILES_MB = 250;
const IDLE = 'trap exit TERM; sleep 99999 & wait';

/** Compares backups and restores of a volume without a database with restic on the same folder. */
export const bench = (): Promise<BenchRow[]> =>
  withSite(compareWithRestic, (site) => fill(site, ONE_GB));

/** `files:large` needs 40 GB of disk. */
export const parts = {
  large: () =>
    growth(ONE_GB, TEN_GB, [
      'A backup in one file: 10 GB',
      'An incremental backup: 10 GB',
      'Its restore: 10 GB',
    ]),
  many: () =>
    growth(
      { ...SMALL_FILES, title: '100,000 files', folders: 1000 },
      { ...SMALL_FILES, title: 'a million files', folders: 10_000 },
      [
        'A backup in one file: a million files',
        'An incremental backup: a million files',
        'Its restore: a million files',
      ],
      MILLION_FILES_MB,
    ),
};

export async function fill({ engine, volume }: Site, shape: Shape): Promise<void> {
  await engine.importBusybox('app:1');
  await engine.docker(
    'run',
    '-d',
    '--name=db',
    '--network=none',
    '-v',
    'data:/data',
    'app:1',
    'sh',
    '-c',
    IDLE,
  );
  for (let at = 0; at < shape.folders; at++) {
    const folder = join(volume.folder, `${at}`);
    mkdirSync(folder);
    writeFileSync(join(folder, 'media'), randomBytes(shape.mediaBytes));
    for (let file = 0; file < 100; file++)
      writeFileSync(join(folder, `${file}`), randomBytes(shape.textBytes / 2).toString('hex'));
  }
}

/** Changes 1% of `ONE_GB`. */
function change({ volume: { folder } }: Site): void {
  for (const path of ['1/media', '2/media'])
    writeFileSync(join(folder, path), randomBytes(ONE_GB.mediaBytes));
  for (let file = 0; file < 100; file++) appendFileSync(join(folder, `0/${file}`), 'more');
}

async function compareWithRestic(site: Site): Promise<BenchRow[]> {
  const { folder } = site.volume;
  const init = await site.restic('init');
  const resticFirst = await site.restic('backup', folder);
  const [, id = ''] = /snapshot (\w+) saved/.exec(resticFirst.out) ?? [];
  const resticTo = (target: string) =>
    site.restic(
      'restore',
      `${id}:${folder}`,
      '--delete',
      '--overwrite=if-changed',
      '--target',
      target,
    );
  const whole = await site.cli('backup', 'whole');
  const first = await site.cli('backup', 'prod');
  const backup = first.out.trim();

  change(site);
  const resticLater = await site.restic('backup', folder);
  const later = await site.cli('backup', 'prod');

  change(site);
  await site.restore(backup, '--conflict', 'replace');
  const firstStopMs = await site.stoppedMs();

  // restic sets the attributes of all files again, so the next rollback can skip no folder.
  change(site);
  const inPlaceMs = resticLater.ms + (await resticTo(folder)).ms;
  await site.backUp();
  change(site);
  const rollback = await site.restore(backup, '--conflict', 'replace');
  const stoppedMs = await site.stoppedMs();

  const copy = join(site.at.folder, 'copy');
  const resticEmpty = await resticTo(copy);
  await rm(copy, { recursive: true });
  const empty = await site.restoreIntoEmpty(backup);

  const row = (what: string, ours: number, floorValue: number, atMost: number): BenchRow => ({
    what,
    floor: 'restic',
    floorValue,
    ours,
    unit: 'ms',
    atMost,
  });
  return [
    row('A backup of files in one file', whole.ms, init.ms + resticFirst.ms, 1.5),
    row('The first incremental backup of files', first.ms, init.ms + resticFirst.ms, 1.5),
    row('A later backup of files, less 1 s', later.ms - 1000, resticLater.ms, 2),
    row('Restore files into an empty volume', empty.ms, resticEmpty.ms, 1.5),
    row('The stop for a rollback that skips folders', firstStopMs, inPlaceMs, 1),
    row('The stop for a rollback of files', stoppedMs, inPlaceMs, 1),
    row('A rollback of files', rollback.ms, inPlaceMs, 4),
    memory('Memory for a backup of files in one file', whole),
    memory('Memory for incremental backups and restores of files', first, later, rollback, empty),
  ];
}

/** `large` is ten times `small`. `names` are those of the three rows. */
async function growth(
  small: Shape,
  large: Shape,
  names: string[],
  limitMb = 200,
): Promise<BenchRow[]> {
  const measureAt = (shape: Shape) =>
    withSite(
      async (site): Promise<Measured[]> => {
        const whole = await site.cli('backup', 'whole');
        const first = await site.cli('backup', 'prod');
        const empty = await site.restoreIntoEmpty(first.out.trim());
        return [whole, first, empty];
      },
      (site) => fill(site, shape),
    );
  const before = await measureAt(small);
  return (await measureAt(large)).flatMap((run, at): BenchRow[] => [
    {
      what: names[at] ?? '',
      floor: small.title,
      floorValue: before[at]?.ms ?? NaN,
      ours: run.ms,
      unit: 'ms',
      atMost: 12,
    },
    { ...memory(`${names[at]}: memory`, run), floorValue: limitMb },
  ]);
}
