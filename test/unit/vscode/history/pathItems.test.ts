import assert from 'node:assert/strict';
import { pathItems } from '../../../../src/vscode/history/pathItems';

describe('the paths that are offered for a history', () => {
  const existing = Array.from({ length: 200_000 }, (_, at) => `kv/App/item-${at}`);
  const paths = { existing, deleted: ['kv/App/item-1-old'] };

  it('are limited, start with the deleted objects, and count the others', () => {
    const items = pathItems(paths, '');
    assert.deepEqual(
      [items.length, items[0]?.description, items.at(-1)?.label],
      [201, 'deleted', '199,801 more'],
    );
  });

  it('are found by the real name of a key with a percent sign', () => {
    const [item] = pathItems({ existing: ['kv/a%252Fb'], deleted: [] }, 'a%2Fb');
    assert.equal(item?.value?.path, 'kv/a%252Fb');
  });

  it('contain every typed word, in any case', () => {
    assert.deepEqual(
      pathItems(paths, '199999 app').map(({ label }) => label),
      ['kv/App/item-199999'],
    );
  });

  it('start with the path that was typed in full', () => {
    const [first, second] = pathItems(paths, 'kv/App/item-1');
    assert.deepEqual([first?.label, second?.label], ['kv/App/item-1', 'kv/App/item-1-old']);
  });
});
