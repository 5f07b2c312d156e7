import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { planBackup } from '../../../../src/core/operations/backup/planBackup';
import { ensureDebianPackage } from '../../../programs/debian';
import { noLog } from '../../../programs/log';
import { run, startProcess } from '../../../programs/processes';
import { pausesOf } from '../../../support/swarm/pauses';
import { IncrementalSite } from '../support/incrementalSite';
import { snapshotsAround } from '../support/snapshots';

const DATA = 'volume/node1/data';
const mode = 'consistent';

/** Writes what arrives in the pipe `in` to a memory-mapped file, and confirms that in the pipe `out`. */
const MAPPING_WRITER = `
import mmap, sys
with open(sys.argv[1], 'r+b') as file:
    memory = mmap.mmap(file.fileno(), 0)
while True:
    with open('in', 'rb') as pipe: memory[:] = pipe.read()
    open('out', 'wb').close()
`;

describe('A consistent incremental backup', () => {
  let site: IncrementalSite;
  const planned = async () => {
    const context = site.fixture.context({});
    const { items } = await site.withDependencies((deps) => planBackup(deps, { mode }, context));
    return items.find(({ code }) => code === 'swarm.firstPause');
  };

  before(async () => {
    site = await IncrementalSite.make();
    await site.inVolume('data', 'head -c 4M /dev/urandom > big; printf 0 > mapped');
    await site.engine.docker(
      'run',
      '-d',
      '--name=writer',
      '-v',
      'data:/data',
      'shell:1',
      'sleep',
      '999',
    );
  });
  after(() => site.remove());

  it('keeps the limit for its first pause, and offers a longer one', async () => {
    site.configure({ timeouts: { pause: 0.01 } });
    const began = Date.now();

    const { manifest, data } = await site.backUp({ mode });

    assert.deepEqual([manifest.readLive, data.contents[0]?.flushed], [[DATA], undefined]);
    assert.match(String(manifest.notes), /--answer pause=1"/);
    assert.deepEqual(await pausesOf(site.engine, 'writer', began), []);
    assert.match((await planned())?.detail ?? '', /--mode consistent --answer pause=1"/);
  });

  it('misses no write to a memory-mapped file, and builds only on the previous pause', async () => {
    const { folder: cwd } = site.fixture;
    const python = await ensureDebianPackage('python3', 'python3', noLog);
    await run('mkfifo', ['in', 'out'], { cwd });
    const file = (await site.inVolume('data', 'realpath mapped')).trim();
    const writer = startProcess(python, ['-c', MAPPING_WRITER, file], { cwd });
    const write = (text: string) => {
      writeFileSync(join(cwd, 'in'), text);
      readFileSync(join(cwd, 'out'));
    };
    try {
      const choices = { mode, answers: { pause: '300' } };
      let wasPaused = false;
      const first = await site.backUp(choices, {
        progress: ({ phase }) => {
          // If the page were still dirty, this would not change the file's times. The engine also flushes its own disk.
          if (wasPaused && phase.startsWith('Listing')) write('2');
          if (phase !== 'Pausing writer') return;
          wasPaused = true;
          write('1');
        },
      });
      const second = await site.backUp(choices);

      assert.equal(second.manifest.readLive, undefined);
      assert.equal(await site.read(second, DATA, 'mapped'), '2');
      const [, older, newer, ...others] = await snapshotsAround(site, second);
      assert.deepEqual(
        [older?.parent, newer?.parent, others],
        [undefined, first.data.contents[0]?.snapshot, []],
      );
      assert.deepEqual([newer?.summary.files_changed, newer?.summary.files_unmodified], [1, 1]);
      assert.equal(await planned(), undefined);
    } finally {
      await writer.stop('SIGKILL');
    }
  });

  it('ends a pause at its limit, and builds no later pause on that backup', async () => {
    const { manifest, data } = await site.backUp({ mode, answers: { pause: '0.001' } });
    assert.deepEqual([manifest.readLive, data.contents[0]?.flushed], [[DATA], undefined]);
    assert.match(String(manifest.notes), /pause ended/);
  });

  it('keeps the limit after a chown, which makes restic read every file again', async () => {
    await site.inVolume('data', 'chown -R 0 .');
    const { manifest, data } = await site.backUp({ mode });
    assert.match(String(manifest.notes), /would pause writer for about/);
    assert.ok(data.added < 20e3);
  });
});
