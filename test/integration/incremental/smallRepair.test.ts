import assert from 'node:assert/strict';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { SourceRef } from '../../../src/runtime/storage/sourceRef';
import { run } from '../../programs/processes';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { countBytesRead } from '../../support/bytesRead';
import { DATA, only } from './support/backedUpSite';
import { IncrementalSite } from './support/incrementalSite';
import { flipByte } from './support/upkeep';

const MIB = 1 << 20;
/** Runs the script `last-words` when it is stopped. */
const PROGRAM = `trap 'cd /data; sh /last-words; exit' TERM; sleep 9999 & wait`;

describe('A small repair of a large volume', () => {
  useQuickResticKeys();
  let site: IncrementalSite;
  let backup: SourceRef;
  /** The repository's file with the data of each name. */
  const packs = new Map<string, string>();
  const inData = (script: string) => site.inVolume('data', script);
  const sums = () => inData('md5sum *');
  const restore = (path: string, source = backup) =>
    site.fixture.restore(source, site.cluster, { choices: only(path), safetyBackup: true });
  const atNextStop = (script: string) =>
    site.engine.docker('exec', 'app', 'sh', '-c', 'echo "$0" > /last-words', script);

  /** Adds random bytes, and backs them up. */
  async function addFile(name: string, size: string): Promise<SourceRef> {
    const listPacks = async () => {
      const script = `find "$0" -type f -path '*/data/*' -size +50k 2>/dev/null; true`;
      return (await run('sh', ['-c', script, site.backups])).split('\n');
    };
    const earlier = await listPacks();
    await inData(`head -c ${size} /dev/urandom > ${name}`);
    const { ref } = await site.backUp({ mode: 'live' });
    packs.set(name, (await listPacks()).find((pack) => !earlier.includes(pack)) ?? assert.fail());
    return ref;
  }

  async function withDamaged(name: string, work: () => Promise<unknown>): Promise<void> {
    const pack = packs.get(name) ?? assert.fail();
    await flipByte(pack);
    await work().finally(() => flipByte(pack));
  }

  async function bytesToRepair(path: string) {
    const saved = await inData('md5sum wanted; echo broken > wanted');
    const folders = [site.backups, join(site.engine.dataRoot, 'volumes/data/_data')];
    const [ofBackups = NaN, ofVolume = NaN] = await countBytesRead(folders, () => restore(path));
    assert.equal(await inData('md5sum wanted'), saved);
    return { ofBackups, ofVolume };
  }

  before(async () => {
    site = await IncrementalSite.make();
    backup = await addFile('wanted', '100K');
    const start = ['run', '-d', '--name=app', '--network=none', '-vdata:/data'];
    await site.engine.docker(...start, '--stop-signal=TERM', 'shell:1', 'sh', '-c', PROGRAM);
  });
  after(() => site.remove());

  it('reads as little for one file with 80 MB around it as with 8 MB', async () => {
    for (const [name, size] of Object.entries({ medium: '8M', large: '72M' })) {
      backup = await addFile(name, size);
      const read = await bytesToRepair(`${DATA}/wanted`);
      assert.ok(read.ofBackups < 3 * MIB && read.ofVolume < MIB, JSON.stringify(read));
    }
  });

  it('compares the whole volume for a rollback, but reads only the changed file from the backups', async () => {
    const read = await bytesToRepair(DATA);
    assert.ok(read.ofBackups < 3 * MIB && read.ofVolume > 40 * MIB, JSON.stringify(read));
  });

  for (const [kind, path] of [
    ['a file', `${DATA}/wanted`],
    ['a volume', DATA],
  ] as const) {
    it(`overwrites nothing of ${kind} if the data that replaces it is damaged`, async () => {
      await inData('echo broken > wanted');
      const before = await sums();
      await withDamaged('wanted', () =>
        assert.rejects(restore(path), { code: /^(restic|core)\./ }),
      );
      assert.equal(await sums(), before);
      await restore(path);
    });
  }

  it('overwrites nothing if the damaged data is needed only since the program has stopped', async () => {
    await inData('echo newer > added');
    await atNextStop('echo late > wanted');
    await withDamaged('wanted', () =>
      assert.rejects(restore(DATA), { message: /could not read all files/ }),
    );
    assert.equal(await inData('cat added; head -c 9 wanted'), 'newer\nlate\n');
    await atNextStop('true');
    await restore(DATA);
  });

  it('deletes nothing if the safety backup would have damaged data for it', async () => {
    await addFile('extra', '100K');
    const before = await sums();
    await withDamaged('extra', () =>
      assert.rejects(restore(DATA), {
        message: /^The safety backup failed, so nothing was changed/,
      }),
    );
    assert.equal(await sums(), before);
  });

  it('deletes nothing if that data was written while the program stopped', async () => {
    // This backup repairs the previous damage. That joins small packs, and the next file needs one of its own.
    await site.backUp({ mode: 'live' });
    await addFile('copied', '100K');
    assert.ok((await stat(packs.get('copied') ?? '')).size < 150_000);
    await site.engine.docker('exec', 'app', 'sh', '-c', 'mv /data/copied /copied');
    await atNextStop('cp /copied returned');
    await withDamaged('copied', () =>
      assert.rejects(restore(DATA), {
        message: /^The safety backup failed, so nothing was changed/,
      }),
    );
    assert.equal(await inData('ls extra returned'), 'extra\nreturned\n');
    await atNextStop('true');
  });

  it('is not hindered by damage to files that stay', async () => {
    await withDamaged('large', () => restore(DATA));
    assert.equal(await inData('ls'), 'large\nmedium\nwanted\n');
  });
});
