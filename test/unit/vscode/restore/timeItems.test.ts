import assert from 'node:assert/strict';
import { backupOfFile } from '../../../../src/core/backups/backup';
import { machineZone } from '../../../../src/core/time/timeZone';
import { timeItems } from '../../../../src/vscode/restore/timeItems';
import { ID, OTHER_ID, backup, cluster } from '../../cli/mocks';

describe('A time that is typed in the editor', () => {
  const zone = process.env['TZ'] ?? machineZone();
  before(() => (process.env['TZ'] = 'Asia/Tokyo'));
  after(() => (process.env['TZ'] = zone));

  const backups = [
    backup({ created: '2026-11-20T12:00:05.000Z' }),
    backup({ id: OTHER_ID, created: '2026-11-20T01:00:05.000Z' }),
  ].map((file) => backupOfFile(file));
  function shown(text: string, policy = {}) {
    const entry = { config: cluster({ policy }), backups, unknown: [] };
    const items = timeItems(entry, text, new Date('2026-11-21T12:00Z'));
    const [item] = 'problem' in items ? [] : items;
    return [item?.label, item?.description, item?.value?.id];
  }

  it('is read in the cluster’s zone, which is shown next to the user’s clock', () => {
    const [label, description, id] = shown('yesterday 14:00');
    assert.deepEqual([label, id], ['2026-11-20 14:00:00 (UTC)', ID]);
    assert.match(description ?? '', /^20 Nov.* 23:00 on your clock$/);
    assert.deepEqual(shown('yesterday 14:00', { timeZone: 'Asia/Tokyo' }), [
      '20 Nov 2026 14:00:00 UTC+9',
      undefined,
      OTHER_ID,
    ]);
  });

  it('selects the backup that the list shows with this text', () => {
    assert.deepEqual(shown('20 nov 10:00'), ['20 Nov 2026 10:00:05 UTC+9', undefined, OTHER_ID]);
  });
});
