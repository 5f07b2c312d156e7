import assert from 'node:assert/strict';
import { startConsul } from '../../programs/consul/server';
import { BACKED_UP, RestoreScene } from '../../support/killedRestores/scene';
import { startStepProxy } from '../../support/killedRestores/stepProxy';
import type { Name, Subject } from '../../support/killedRestores/subject';
import { killedRestores } from '../../support/killedRestores/suite';
import { assertClean } from '../../support/killedRestores/waysOut';
import { requestOk } from './support';

/** `first` is the folder's own key, which must not select the keys in the folder. */
const KEYS: Partial<Record<Name, string>> = { first: 'app/', other: 'other' };
const pathOf = (name: Name) => `/v1/kv/${KEYS[name] ?? `app/${name}`}`;

/** With it, no two keys fit into one transaction, so a restore can be killed between them. */
const PADDING = ' '.repeat(200_000);

async function start(): Promise<Subject> {
  const consul = await startConsul();
  await consul.waitForOwnNode();
  const proxy = await startStepProxy(consul.address);
  return {
    entry: { system: 'consul', address: proxy.address, encryption: 'none' },
    proxy,
    async read(name) {
      const response = await fetch(`${consul.address}${pathOf(name)}?raw&consistent`);
      const value = await response.text();
      return response.status === 404 ? undefined : (JSON.parse(value) as string);
    },
    write: (name, value) =>
      requestOk(consul, 'PUT', pathOf(name), Buffer.from(JSON.stringify(value) + PADDING)),
    remove: (name) => requestOk(consul, 'DELETE', pathOf(name)),
    stop: consul.stop,
  };
}

describe('A restore of Consul’s keys', () => {
  killedRestores(start, {
    replaces: 'objects',
    testsMixedBackup: true,
    args: ['--only', 'kv/app/'],
    saves: /^PUT \/v1\/txn/,
    writes: /^PUT \/v1\/txn/,
    replacesByDefault: true,
    acknowledgement: JSON.stringify({ Results: [], Errors: null }),
  });
});

describe('A restore of a whole Consul snapshot', () => {
  killedRestores(start, {
    replaces: 'everything',
    testsMixedBackup: true,
    saves: /^GET \/v1\/snapshot/,
    writes: /^PUT \/v1\/snapshot/,
    sample: ['repair --finish', 'repair --go-back'],
  });
});

describe('Going back in Consul', () => {
  const writes = /^PUT \/v1\/snapshot/;
  let scene: RestoreScene;
  const killAtUpload = () =>
    scene.killRestore({ moment: 'after', matches: (line) => writes.test(line) });
  const goBackAsPrinted = (printed: string) => {
    const command = /cluster-backup (restore \w+ --go-back)/.exec(printed)?.[1];
    return scene.run([...(command ?? assert.fail(printed)).split(' '), '--yes']);
  };

  before(async () => {
    scene = await RestoreScene.make(await start(), { replaces: 'everything', writes });
    await scene.backUp();
  });
  after(() => scene.remove());

  it('leads to the state before the first try, if the second has another backup', async () => {
    const wanted = scene.backupId;
    await scene.backUp();
    const live = await scene.change();
    await killAtUpload();
    await goBackAsPrinted(await scene.run(['restore', wanted, '--yes']));
    assert.deepEqual(await scene.read(), live);
    await assertClean(scene);
  });

  for (const way of ['--finish', '--go-back'])
    it(`needs one restore for ${way} after two killed tries`, async () => {
      const live = await scene.change();
      await killAtUpload();
      await killAtUpload();
      const printed = await scene.run(['repair', 'prod', way, '--yes']);
      assert.doesNotMatch(printed, /Restore 1 of/);
      if (way === '--finish') {
        assert.deepEqual(await scene.read(), BACKED_UP);
        await goBackAsPrinted(printed);
      }
      assert.deepEqual(await scene.read(), live);
      await assertClean(scene);
    });

  it('keeps a key that the restore has left, because it was written during the safety backup', async () => {
    const live = await scene.change();
    const before = async (line: string) => {
      const isSaving = (await scene.newestRecord())?.state === 'saving';
      if (isSaving && line.startsWith('PUT /v1/txn')) await scene.set({ second: 'theirs' });
      return undefined;
    };
    const args = ['restore', scene.backupId, '--only', 'kv/app/', '--yes'];
    const printed = await scene.run(args, 4, { before });
    assert.match(printed, /Stop what writes it/);
    await assertClean(scene);
    await scene.set({ second: 'precious' });
    await goBackAsPrinted(printed);
    assert.deepEqual(await scene.read(), { ...live, second: 'precious' });
  });
});
