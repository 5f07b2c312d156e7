import assert from 'node:assert/strict';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { coreErrors } from '../../../../src/core/errors';
import type { BackupFile } from '../../../../src/core/model/model';
import { backUp } from '../../../../src/core/operations/backup/backup';
import type { Progress } from '../../../../src/core/ports';
import { run } from '../../../programs/processes';
import { useQuickResticKeys } from '../../../programs/storage/restic';
import { expectError } from '../../../support/expectError';
import { expectStored } from '../../../support/expectResult';
import {
  IncrementalSite,
  SETTLING_MS,
  NEVER,
  type MadeIncremental,
} from '../support/incrementalSite';
import { snapshotsAround } from '../support/snapshots';
import { whileCounting } from '../support/whileCounting';

const DATA = 'volume/node1/data';

describe('A safety backup of Docker', () => {
  useQuickResticKeys();
  let site: IncrementalSite;
  const nothing = () => Promise.resolve();

  function save(places: string[], stop: () => Promise<unknown>, progress?: Progress) {
    let stopped: Promise<unknown> | undefined;
    const begin = async () => void (await (stopped ??= stop()));
    const only = places.map((id) => ({
      kind: id.replace(/\/.*/, ''),
      name: id.replace(/\w+\//, ''),
    }));
    const options = {
      origin: { kind: 'safety' as const },
      scope: { parts: ['definitions', 'volumes'], only },
      standstill: { places, begin },
    };
    const context = site.fixture.context({ ...(progress && { progress }) });
    return expectStored(site.withDependencies((deps) => backUp(deps, options, context)));
  }

  function incremental({ manifest }: BackupFile): MadeIncremental {
    assert.ok(manifest.incremental);
    const ref = { kind: 'backup', backupFolder: site.backups, id: manifest.id } as const;
    return { ref, manifest, data: manifest.incremental };
  }

  before(async () => {
    site = await IncrementalSite.make();
    await site.inVolume('data', 'head -c 1M /dev/urandom > big');
    await site.engine.docker('run', '-d', '--name=app', '-vdata:/data', 'shell:1', 'sleep', '999');
    await sleep(SETTLING_MS);
  });
  beforeEach(() => {
    site.configure({});
    site.cluster.isEncrypted = true;
  });
  after(() => site.remove());

  it('builds on a live backup during which nothing wrote, and lists nothing in the stop', async () => {
    const live = await site.backUp();
    const phases: string[] = [];
    let beforeStop: string[] = [];

    const made = await save(
      [DATA],
      () => Promise.resolve((beforeStop = phases.splice(0))),
      ({ phase }) => phases.push(phase),
    );

    const [, own, ...others] = await snapshotsAround(site, live);
    assert.deepEqual([own?.parent, others], [live.data.contents[0]?.snapshot, []]);
    assert.equal(own?.id, made.manifest.incremental?.contents[0]?.snapshot);
    assert.doesNotMatch(String(phases), /Listing/);
    assert.match(
      String(beforeStop),
      /Listing[^,]*$/,
      'the last pass starts before the listing ends',
    );
  });

  it('has the last write, also to a memory-mapped file, and reads only those files in the stop', async () => {
    const stop = () => site.inVolume('data', 'printf last > row');

    const { made, count } = await whileCounting(site, async (progress) =>
      incremental(await save([DATA], stop, progress)),
    );

    assert.equal(await site.read(made, DATA, 'mapped'), count);
    assert.equal(await site.read(made, DATA, 'row'), 'last');
    const [, , own, ...others] = await snapshotsAround(site, made);
    assert.deepEqual([own?.summary.files_new, own?.summary.files_unmodified, others], [2, 1, []]);
    const locks = join(site.backups, 'restic', made.data.repositories[0]?.name ?? '', 'locks');
    assert.deepEqual(await readdir(locks), []);
  });

  it('builds on no live backup that may hide a write, and reads once if nothing runs', async () => {
    const { count } = await whileCounting(site, (progress) => site.backUp({}, { progress }));
    await site.engine.docker('rm', '-f', 'app');
    const events: string[] = [];

    const made = await save(
      [DATA],
      () => Promise.resolve(events.push('stop')),
      ({ phase }) => phase.startsWith('Listing') && events.push('list'),
    );

    assert.equal(await site.read(incremental(made), DATA, 'mapped'), count);
    assert.deepEqual(events, ['stop', 'list']);
  });

  it('uses the repository on a machine without encryption, and names a half-restored volume', async () => {
    const { ref } = await site.backUp();
    await site.inVolume('data', 'printf newer > row');
    const id = '0'.repeat(26);
    const record = { version: 1 as const, id, since: new Date().toISOString(), hasEnded: true };
    const lists = { marks: [{ id: DATA }], users: [], completed: [], finish: [], back: [] };
    await site.withDependencies(async ({ adapter }) =>
      adapter.site?.records.save({ ...record, ...lists }, NEVER),
    );
    site.cluster.isEncrypted = false;

    await site.fixture.restore(ref, site.cluster, {
      safetyBackup: true,
      choices: { conflict: 'replace' },
    });

    const [safety] = await site.withDependencies(({ backupFolder }) => backupFolder.list('prod'));
    assert.equal(safety?.manifest.encryption.kind, 'passphrase');
    assert.deepEqual(safety.manifest.halfRestored, [DATA]);
    assert.equal(await site.read(incremental(safety), DATA, 'row'), 'newer');
  });

  it('fails with the error of the stop', async () => {
    const stop = () => Promise.reject(coreErrors.placeInUse({ message: 'It does not stop.' }));
    await expectError(save([DATA], stop), 'core.placeInUse');
    site.configure({ incremental: undefined });
    await expectError(save([DATA], stop), 'core.placeInUse');
  });

  it('is one file if the engine has no image of restic', async () => {
    // The engine refuses this name without asking a registry.
    site.configure({ incremental: { image: 'scratch' } });
    const { manifest } = await save([DATA], nothing);
    assert.deepEqual([manifest.incremental, manifest.incomplete], [undefined, undefined]);
    assert.match(String(manifest.notes), /not incremental. node1 lacks the image.*reserved name/);
  });

  it('has the last writes to a project’s file, and to a volume that is deleted with its container', async () => {
    site.configure({ incremental: undefined });
    site.cluster.isEncrypted = false;
    const { docker } = site.engine;
    await docker('create', '--name=task', '-v/data', 'shell:1', 'true');
    const name = (await docker('inspect', '-f{{(index .Mounts 0).Name}}', 'task')).trim();
    const file = join(site.fixture.folder, 'settings');
    await writeFile(file, 'first');

    const { path } = await save([`volume/node1/${name}`, `config/node1${file}`], async () => {
      await site.inVolume(name, 'printf last > row');
      await writeFile(file, 'last');
      await docker('rm', '-v', 'task');
    });

    const read = (rest: string) => run('sh', ['-c', `tar -xOf ${path} --wildcards ${rest}`]);
    assert.equal(await read(`'volumes/*' | tar -xzO`), 'last');
    assert.ok((await read(`'definitions/configs/*'`)).includes(btoa('last')));
  });

  it('is incomplete without an excluded place, and then stops nothing', async () => {
    const folder = join(site.fixture.folder, 'excluded');
    await mkdir(folder);
    site.configure({ incremental: undefined, folders: { exclude: [folder] } });
    const { manifest } = await save([DATA, `folder/node1${folder}`], () => assert.fail('stopped'));
    assert.deepEqual(manifest.incomplete, [`folder/node1${folder}`]);
  });
});
