import assert from 'node:assert/strict';
import { backupOfFile } from '../../../src/core/backups/backup';
import { factsWithValues, type Sheet } from '../../../src/core/model/sheet';
import type { InspectedFile } from '../../../src/core/ports';
import { backupSheet } from '../../../src/sheets/backup';
import { backupsTable } from '../../../src/sheets/backupsTable';
import { fileSheet } from '../../../src/sheets/fileSheet';
import { manifest } from '../cli/mocks';

describe('the sheet of a backup', () => {
  const at = '2026-12-20T12:00:00.000Z';
  const verification = { at, by: '1', result: 'ok' } as const;
  const file = { manifest: manifest({ verification }), path: '/a', state: 'present' } as const;

  it('warns of a copy that exists only as a hidden version', () => {
    const { verdict } = backupSheet({ ...file, hidden: { how: 'deleted', at } });
    assert.deepEqual([verdict.tone, verdict.title], ['warning', 'Hidden version']);
    assert.match(verdict.text ?? '', /^Someone has deleted this copy/);
  });

  it('warns on the page and in the list while the repository may lack its data', () => {
    const backup = { ...file, mayLackData: true } as const;
    const { encryption } = file.manifest;
    const sheet = { title: '', verdict: { tone: 'good', title: 'Intact' } };
    const { verdict } = fileSheet({ sheet, backup, encryption } as InspectedFile);
    assert.deepEqual(verdict, backupSheet(backup).verdict);
    assert.equal(backupSheet(backup).verdict.tone, 'warning');
    const { rows } = backupsTable([backupOfFile(backup)], new Date(at));
    assert.ok(rows[0]?.cells.includes('DATA MAY BE MISSING'));
  });

  it('has the time that lists show, unless its contents are older', () => {
    const backup = { ...file, manifest: { ...file.manifest, created: at } };
    const { encryption } = file.manifest;
    const shown = (time: string) => {
      const sheet: Sheet = { title: '', facts: [['Created', time, { as: 'time' }]] };
      const { facts } = fileSheet({ sheet, backup, encryption } as InspectedFile);
      return factsWithValues(facts)
        .filter(([name]) => name === 'Created')
        .map(([, value]) => value);
    };
    assert.deepEqual(shown('2026-12-20T12:00:03Z'), [at]);
    assert.deepEqual(shown('2026-12-19T08:00:00Z'), ['2026-12-19T08:00:00Z']);
  });

  it('warns of a damaged copy of an intact file', () => {
    const copies = [
      { at: '/nas', made: at, damaged: { id: 'a', at, code: 'a.b', message: 'Cut off.' } },
    ];
    const backup = { ...file, manifest: { ...file.manifest, copies } };
    const { encryption } = file.manifest;
    const { notices } = fileSheet({ sheet: { title: '' }, backup, encryption } as InspectedFile);
    assert.match(JSON.stringify(notices), /"warning".*The copy at \/nas is damaged/);
  });
});
