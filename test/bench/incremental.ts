import { access, mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { CLI, CliWorkspace } from '../integration/cli/support/cliWorkspace';
import { startEngine, type RunningEngine } from '../programs/docker/engine';
import { temporaryFolder } from '../programs/folders';
import { run } from '../programs/processes';
import { importResticImage } from '../programs/storage/restic';
import { megabytesIn, MixedVolume } from '../support/swarm/mixedVolume';
import { pausesOf } from '../support/swarm/pauses';
import { measureCommand, type BenchRow } from './measure';

const FILE = 'files/7/7.txt';

/** Measures what incremental backups of a volume with a database store, and how long they pause it. */
export async function bench(): Promise<BenchRow[]> {
  const folder = await temporaryFolder('bench');
  const engine = await startEngine({ hostname: 'bench' });
  try {
    await importResticImage(engine);
    return await measureAll(engine, new CliWorkspace(folder.path));
  } finally {
    await engine.stop();
    await folder.remove();
  }
}

async function measureAll(engine: RunningEngine, at: CliWorkspace): Promise<BenchRow[]> {
  const env = {
    HOME: at.folder,
    CLUSTER_BACKUP_CONFIG: at.config,
    PASSPHRASE: 'a long made-up passphrase',
  };
  const cli = (...args: string[]) =>
    measureCommand(process.execPath, [CLI, '--quiet', ...args], env);
  const encryption = { passphrase: { env: 'PASSPHRASE' } };
  const whole = { system: 'docker', host: engine.host, encryption, timeouts: { pause: 300 } };
  const configure = (more: object) =>
    at.configure({
      whole,
      prod: { ...whole, incremental: true, policy: { manualCount: 99 }, ...more },
    });
  const volume = new MixedVolume(engine);
  const change = () => volume.change().then(() => run('sync', []));
  const pauseOf = async (cluster: string) => {
    const began = Date.now();
    await cli('backup', cluster, '--mode', 'consistent');
    const [pause] = await pausesOf(engine, 'db', began);
    if (pause === undefined) throw new Error('Nothing was paused.');
    return pause.to - pause.from;
  };
  const growth = async (...folders: string[]) => {
    const before = await Promise.all(folders.map(megabytesIn));
    await cli('backup', 'prod');
    return Promise.all(folders.map(async (one, i) => (await megabytesIn(one)) - (before[i] ?? 0)));
  };

  await Promise.all([volume.create(), configure({})]);
  const size = await megabytesIn(volume.folder);
  const backup = await cli('backup', 'prod');

  await rm(join(volume.folder, FILE));
  const file = await cli(
    'restore',
    backup.out.trim(),
    '--to',
    'prod',
    '--only',
    `volume/bench/data/${FILE}`,
    '--yes',
  );
  await access(join(volume.folder, FILE));

  await pauseOf('prod');
  await change();
  const pause = { ours: await pauseOf('prod'), floorValue: await pauseOf('whole') };

  const location = join(at.folder, 'copies');
  await mkdir(location);
  await configure({ copies: [{ to: location }] });
  await cli('manage', 'copy', 'prod');
  await change();
  const [stored = NaN, copied = NaN] = await growth(at.backupFolder, location);
  await configure({});
  await volume.changeRandomRows();
  const [random = NaN] = await growth(at.backupFolder);

  const bytes = (what: string, ours: number): BenchRow => ({
    what,
    floor: 'the volume',
    floorValue: size,
    ours,
    unit: 'MB',
  });
  return [
    { ...bytes('Stored by a later incremental backup', stored), atMost: 0.02 },
    { ...bytes('Copied for a later incremental backup', copied), atMost: 0.02 },
    bytes('Stored after 1% of the rows were changed at random', random),
    {
      what: 'The pause of a later incremental backup',
      floor: 'a backup in one file',
      ...pause,
      unit: 'ms',
      atMost: 0.333,
    },
    {
      what: 'Plan and restore one file of an incremental backup',
      floor: 'the limit',
      floorValue: 3000,
      ours: file.ms,
      unit: 'ms',
      atMost: 1,
    },
  ];
}
