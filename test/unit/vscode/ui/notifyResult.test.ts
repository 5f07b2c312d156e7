import assert from 'node:assert/strict';
import type { HostedBackup } from '../../../../src/core/model';
import type { VerifyResult } from '../../../../src/core/operations/verify/verifySource';
import type { Sheet } from '../../../../src/core/sheet';
import { newBackupSheet, newHostedSheet, verifyResultSheet } from '../../../../src/sheets/result';
import { notifyResult } from '../../../../src/vscode/ui/notifyResult';
import { backup, NOW, report } from '../../cli/mocks';

async function shown(sheet: Sheet): Promise<string> {
  const as = (level: string) => (text: string) => Promise.resolve(`${level}: ${text}`);
  const ui = { info: as('info'), warn: as('warn'), error: as('error') };
  return (await notifyResult(ui, sheet)) ?? '';
}

describe('The notification after a backup', () => {
  const made = (changes = {}) => shown(newBackupSheet('Backed up prod', backup(changes), '2 s'));

  it('has the same facts as the terminal, without ID and path', async () => {
    assert.equal(
      await made(),
      'info: Backed up prod: 36.4 kB, index 3272, verified, encrypted: no, in 2 s.',
    );
  });

  it('names what was read live, however many notes there are', async () => {
    const notes = ['One.', 'Two.', 'Three.', 'Four.'];
    const text = await made({ notes, readLive: ['volume/node1/data'] });
    assert.match(text, /^warn: .*Read while containers were running.*: volume\/node1\/data\. Back/);
    assert.match(text, / One\. Two\. Three\. Open .*\b1 more note\b/);
  });

  it('starts with what is missing', async () => {
    assert.match(
      await made({ incomplete: ['volume/a'] }),
      /^warn: [^.]*"prod" is incomplete.* Missing: volume\/a\. Backed up .*INCOMPLETE/,
    );
  });

  it('says that a backup on the platform is not in the backup folder', async () => {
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
      await shown(newHostedSheet('Backed up shop', hosted, context)),
      /^info: Backed up shop: ready, main, 2(\.0+)? kB, in 2 s\. .* on the platform, not in the backup folder\.$/,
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

  it('says what was read, and what is missing', async () => {
    assert.match(
      await shown(verifyResultSheet('nightly', intact)),
      /^info: nightly is intact.* checksums match.* \d+ records/,
    );
    const { stats: _, ...withoutRecords } = intact.report;
    assert.match(
      await shown(verifyResultSheet('nightly', { ...intact, report: withoutRecords })),
      /checksums match, and all data was read\.$/,
    );
    assert.match(
      await shown(verifyResultSheet('nightly', intact, ['volume/a'])),
      /^warn: .*is incomplete.* Missing: volume\/a\. .*rest of nightly is intact/,
    );
  });

  it('is an error with its next step and code if the backup is damaged', async () => {
    const damaged: VerifyResult = {
      ...intact,
      verification: { ...intact.verification, result: 'damaged' },
      error: { code: 'a.b', category: 'failed', message: 'It ends early.', next: 'Use a copy.' },
    };
    assert.equal(
      await shown(verifyResultSheet('nightly', damaged)),
      'error: nightly is damaged: It ends early. Use a copy. [a.b]',
    );
  });
});
