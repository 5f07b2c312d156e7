import assert from 'node:assert/strict';
import { EMPTY_NAME, type RawName, textToRaw } from '../../../../../src/core/util/fileName';
import type { PlannedChange } from '../../../../../src/core/model/plan';
import type { DataPlanning, Fill } from '../../../../../src/systems/kubernetes/restore/data/fill';
import { planFiles } from '../../../../../src/systems/kubernetes/restore/data/planFiles';

describe('The plan for single files of a claim', () => {
  it('names a file of a database as `ls` prints it', async () => {
    const folders = new Map([
      [EMPTY_NAME, [{ name: textToRaw('büro'), type: 'directory', size: 0 }]],
      [textToRaw('büro'), [{ name: textToRaw('PG_VERSION'), type: 'file', size: 3 }]],
    ]);
    const planning = {
      data: { children: (_: unknown, folder: RawName) => folders.get(folder) ?? [] },
      listed: { folders: new Map(), listings: {} },
      cluster: {},
      choices: {},
    } as unknown as DataPlanning;
    const fill = { namespace: 'shop', claim: 'db', content: { id: 'volume/shop/db' } } as Fill;

    await planFiles(fill, [{ id: 'volume/shop/db/büro/PG_VERSION' } as PlannedChange], planning);

    assert.match(fill.lines[0]?.title ?? '', /^Restoring only büro\/PG_VERSION can damage/);
  });
});
