import assert from 'node:assert/strict';
import type { Manifest } from '../../../../src/core/model/model';
import { factsWithValues } from '../../../../src/core/model/sheet';
import { backupDisplayName } from '../../../../src/sheets/backup';
import { backupTreeRow } from '../../../../src/sheets/rows/backupRow';
import { rowFacts } from '../../../../src/sheets/row';
import { timeText } from '../../../../src/text/localTime';
import { sampleBackup, sampleEntry } from '../../../support/editor/entries';

const NOW = new Date('2026-05-03T12:00:00Z');
const time = timeText('2026-05-03T10:00:00Z', NOW);
const changes = { added: 1, removed: 1, changed: 2 };

function rowText(fields: Partial<Manifest>, context: Parameters<typeof backupTreeRow>[2] = {}) {
  const row = backupTreeRow(sampleBackup(fields), NOW, context);
  return [row.title, ...rowFacts(row, NOW)].join(' | ');
}

describe('The row of a backup', () => {
  it('has its time or label, then what changed', () => {
    assert.equal(rowText({}, { changes }), `${time} | 1 object removed, 1 added, 2 changed`);
    assert.equal(
      rowText({ label: 'friday', pin: true }, { changes, isNewestRestorable: true }),
      `friday | pinned | ${time} | 1 object removed, 1 added, 2 changed | default for restores`,
    );
  });

  it('starts with its problem', () => {
    const verification = { at: NOW.toISOString(), by: 'test', result: 'damaged' } as const;
    assert.equal(rowText({ verification }), `Damaged: ${time}`);
    assert.equal(rowText({}, { policy: { checkOverdue: true } }), `Verification overdue: ${time}`);
  });

  it('is not green while the backup lacks something that was not acknowledged', () => {
    const lacking = [{ id: 'compose/a/blog', cause: 'projectFilesMissing' }];
    const inventory = { stored: {}, lacking };
    const toneOf = (fields: Partial<Manifest>) => backupTreeRow(sampleBackup(fields), NOW, {}).tone;
    assert.equal(rowText({ inventory }), `${time} | project files missing`);
    assert.equal(toneOf({ inventory }), 'warning');
    assert.equal(toneOf({ inventory: { ...inventory, acknowledged: lacking } }), 'good');
  });

  it('names the environment of an export', () => {
    const scope = { only: [{ kind: 'environment', name: 'qa' }] };
    const system = sampleEntry('upsun').definition;
    assert.equal(
      rowText({ mode: 'export', source: { environment: 'qa' }, scope }, { system }),
      `${time} | export of qa`,
    );
  });

  it('has a short tooltip', () => {
    const { facts } = backupTreeRow(sampleBackup(), NOW, { changes });
    assert.deepEqual(
      factsWithValues(facts).map(([name]) => name),
      ['Created', 'Since previous backup', 'Size', 'Encryption'],
    );
  });
});

describe('A safety backup', () => {
  it('has one name, whichever label it was stored with', () => {
    const origin = { kind: 'safety' } as const;
    const stored = [{}, { label: 'before-undo' }, { label: 'before-undo-data' }, { label: 'mine' }];
    assert.deepEqual(
      stored.map((one) => backupDisplayName(sampleBackup({ origin, ...one }).files[0].manifest)),
      ['', ' (before undo)', ' (deleted data)', ' (mine)'].map((end) => `Safety backup${end}`),
    );
    assert.equal(rowText({ origin, label: 'after-undo' }), `Safety backup | after undo | ${time}`);
    assert.equal(rowText({ label: 'before-undo' }), `before-undo | ${time}`);
  });
});
