import assert from 'node:assert/strict';
import type { HostedBackup } from '../../../../src/core/model/model';
import type { VerifyResult } from '../../../../src/core/operations/verifySource';
import { applicableEntries, type Sheet } from '../../../../src/core/model/sheet';
import { newBackupSheet, newHostedSheet, verifyResultSheet } from '../../../../src/sheets/result';
import { resultMessage } from '../../../../src/vscode/ui/messages/resultMessage';
import { backup, NOW, report } from '../../cli/mocks';

/** The level and the sentence, then each part of the details. */
function shown(sheet: Sheet): string {
  const [level, { text, more, next, notices, code }] = resultMessage(sheet);
  const titles = applicableEntries(notices).map(({ title }) => title);
  return applicableEntries([`${level}: ${text}`, more, next, ...titles, code]).join(' | ');
}

describe('The notification after a backup', () => {
  const made = (changes = {}) => shown(newBackupSheet('Backed up prod', backup(changes), '2 s'));

  it('is one short sentence', () => {
    assert.equal(made(), 'info: Backed up prod (36.4 kB).');
  });

  it('names what was read live, however many notes there are', () => {
    const notes = ['One.', 'Two.', 'Three.', 'Four.'];
    const text = made({ notes, readLive: ['volume/node1/data'] });
    assert.match(text, /^warn: [^|]* not fully consistent\. \| .*: volume\/node1\/data\./);
    assert.match(text, / One\. \| Two\. \| Three\. \| Four\.$/);
  });

  it('starts with what is missing', () => {
    assert.match(
      made({ incomplete: ['volume/a'] }),
      /^warn: [^.]*"prod" is incomplete\. \| .*Missing: volume\/a\./,
    );
  });

  it('says that a backup on the platform is not in the backup folder', () => {
    const hosted: HostedBackup = {
      id: 'a1',
      name: 'nightly',
      state: 'ready',
      stateText: '',
      facts: [],
      group: 'main',
      where: 'main',
      bytes: 2000,
    };
    const context = { cluster: 'shop', downloads: false, took: '2 s' };
    assert.match(
      shown(newHostedSheet('Backed up shop', hosted, context)),
      /^info: Backed up shop \(2(\.0+)? kB\)\. \| .* on the platform, not in the backup folder\.$/,
    );
  });
});

describe('The notification after a verification', () => {
  const intact: VerifyResult = {
    verification: { result: 'ok', at: NOW.toISOString(), by: '1.0.0' },
    report,
    encryption: { kind: 'none', keyIds: [] },
    storedSha256: '',
    storedBytes: 1,
  };

  it('says what was read, and what is missing', () => {
    assert.match(
      shown(verifyResultSheet('nightly', intact)),
      /^info: nightly is intact.* checksums match.* \d+ records/,
    );
    const { stats: _, ...withoutRecords } = intact.report;
    assert.match(
      shown(verifyResultSheet('nightly', { ...intact, report: withoutRecords })),
      /checksums match, and all data was read\.$/,
    );
    assert.match(
      shown(verifyResultSheet('nightly', intact, ['volume/a'])),
      /^warn: .*is incomplete.* Missing: volume\/a\. .*rest of nightly is intact/,
    );
  });

  it('is an error with its next step and code if the backup is damaged', () => {
    const damaged: VerifyResult = {
      ...intact,
      verification: { ...intact.verification, result: 'damaged' },
      error: { code: 'a.b', category: 'failed', message: 'It ends early.', next: 'Use a copy.' },
    };
    assert.equal(
      shown(verifyResultSheet('nightly', damaged)),
      'error: nightly is damaged: It ends early. | Use a copy. | a.b',
    );
  });
});
