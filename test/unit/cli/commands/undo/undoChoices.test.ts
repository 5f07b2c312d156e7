import assert from 'node:assert/strict';
import { type UndoOptions, withKnownPaths } from '../../../../../src/cli/commands/undo/undoChoices';
import { chooser } from '../../../../../src/core/operations/undo/selection';
import type { UndoPlan } from '../../../../../src/core/model/plan';

const PARTS = {
  'cluster/namespaces/shop': 'namespace/shop',
  'config/web_site': 'stack/web',
  'kv/a': undefined,
  'kv/a/b': undefined,
  'namespace/shop/configmaps/colours': 'release/shop/store',
  'namespace/shop/secrets/login': undefined,
  'service/db': undefined,
  'service/web_api': 'stack/web',
};
const changes = Object.entries(PARTS).map(([path, partOf]) => ({ id: path, path, partOf }));
const plan = { changes, to: { name: 'now', live: true } } as UndoPlan;

/** Returns the last names of the chosen paths. */
async function chosen(options: UndoOptions): Promise<string> {
  const paths = Object.keys(PARTS).filter(chooser(await withKnownPaths(options, plan)));
  return paths.map((path) => path.split('/').at(-1)).join(' ');
}

describe('The paths of an undo', () => {
  for (const [spellings, names] of [
    ['stack/web stack/web/ project/web', 'web_site web_api'],
    ['namespace/shop/ namespace/shop', 'shop colours login'],
    ['release/shop/store', 'colours'],
    ['service service/', 'db web_api'],
    ['service/db service/db/', 'db'],
    ['kv/a', 'a'],
    ['kv/a/', 'b'],
  ] as const) {
    it(`can be written as for a restore: ${spellings}`, async () => {
      for (const path of spellings.split(' '))
        assert.equal(await chosen({ only: [path] }), names, path);
    });
  }

  it('leave out a stack, or a folder of it', async () => {
    assert.equal(await chosen({ only: ['service/'], except: ['stack/web'] }), 'db');
    assert.equal(await chosen({ only: ['stack/web'], except: ['service'] }), 'web_site');
  });

  it('leave out exactly a folder, as the command that undoes an undo expects', async () => {
    assert.equal(await chosen({ only: ['cluster/'], except: ['namespace/shop/'] }), 'shop');
  });

  it('decide the conflicts of a stack, except for an object with its own decision', async () => {
    const byPath = { 'service/web_api': 'skip', 'stack/web': 'replace' } as const;
    assert.deepEqual((await withKnownPaths({ conflict: { byPath } }, plan)).conflict?.byPath, {
      'config/web_site': 'replace',
      'service/web_api': 'skip',
    });
  });

  it('are refused if nothing differs there', async () => {
    await assert.rejects(chosen({ only: ['stack/wep'] }), { code: 'cli.unknownItem' });
  });
});
