import assert from 'node:assert/strict';
import { fixedBy } from '../../../../src/core/advice';
import { applicableEntries } from '../../../../src/core/model/sheet';
import { commands } from '../../../../src/ids';
import type { ClusterEntry } from '../../../../src/runtime/cluster/clusterEntry';
import { clusterState } from '../../../../src/sheets/clusterState';
import { clusterPage } from '../../../../src/vscode/status/clusterPage';
import { settingRows } from '../../../../src/vscode/status/clusterSettings';
import { worstProblemNode } from '../../../../src/vscode/tree/problemNodes';
import { sampleEntry } from '../../../support/editor/entries';
import { sampleVerdict } from '../../../support/editor/verdicts';

const now = new Date('2026-05-03T12:00:00Z');
const verdict = sampleVerdict('restorable', now.getTime());

function rowsOf(entry: ClusterEntry) {
  const rows = settingRows({ entry, state: clusterState(entry, { verdict }) }, now);
  return new Map(rows.map((row) => [row.name, row]));
}

describe('The page of a cluster', () => {
  it('shows the value of each setting, and no secret address', () => {
    const rows = rowsOf(
      sampleEntry('consul', {
        encryption: { passphrase: { secret: 'prod' } },
        policy: {
          schedules: [
            { interval: '1w', count: 4 },
            { interval: '1d', count: 14 },
          ],
          at: '02:00',
          timeZone: 'Europe/Berlin',
          copies: [{ to: '/nas' }],
          notices: [
            { mail: 'ops@example.org', server: 'smtp://localhost' },
            { webhook: 'https://chat.example.org/secret' },
          ],
          heartbeat: 'https://ping.example.org/secret',
        },
      }),
    );
    assert.deepEqual(
      ['Schedule', 'Retention', 'Copies', 'Encryption', 'Alerts'].map(
        (name) => rows.get(name)?.value,
      ),
      [
        'Every day at 02:00 Europe/Berlin',
        'Scheduled backups: 4 weekly, 14 daily',
        '/nas',
        'With a passphrase',
        'To ops@example.org, a webhook and a heartbeat',
      ],
    );
  });

  it('leads from a cluster that can’t be reached to its address', () => {
    const error = { code: 'http.refused', category: 'failed', message: 'No.', next: '' } as const;
    const health = { state: 'unreachable', error, at: now } as const;
    const entry: ClusterEntry = { ...sampleEntry('consul'), health };
    const { sheet } = clusterPage({ entry, state: clusterState(entry, { verdict }) }, now);
    const notice = applicableEntries(sheet.notices).find(({ title }) => title === 'No.');
    assert.deepEqual(
      applicableEntries(notice?.actions).map(({ title }) => title),
      ['Change Address or Login…', 'Try Again'],
    );
  });

  it('has a button for each setting that is missing', () => {
    const rows = rowsOf(sampleEntry('consul', { encryption: 'none' }));
    const firstCommand = (name: string) => applicableEntries(rows.get(name)?.buttons)[0]?.[1];
    assert.deepEqual(['Schedule', 'Copies', 'Encryption', 'Alerts'].map(firstCommand), [
      commands.editPolicy,
      commands.addLocation,
      commands.encryptBackups,
      commands.addRecipient,
    ]);
  });

  it('does not say that there is no schedule while the platform does not respond', () => {
    const entry = { ...sampleEntry('upsun'), dependsOnPlatform: true };
    const state = clusterState(entry, { verdict: { ...verdict, state: 'unknown' } });
    const schedule = settingRows({ entry, state }, now).find(({ name }) => name === 'Schedule');
    assert.equal(schedule?.value, 'Not known');
    assert.equal(schedule.tone, undefined);
  });

  it('says what a platform’s backup has, instead of "all objects"', () => {
    const entry = { ...sampleEntry('dcos'), dependsOnPlatform: true };
    assert.match(rowsOf(entry).get('Protected')?.value ?? '', /Marathon/);
  });

  it('does not call a platform’s backups encrypted if only its exports are', () => {
    const encryption = { passphrase: { secret: 'prod' } };
    const detailsOf = (system: string) => {
      const row = rowsOf(sampleEntry(system, { encryption })).get('Encryption');
      return applicableEntries(row?.details).join(' ');
    };
    assert.match(detailsOf('upsun'), /only to exports/);
    assert.match(detailsOf('dcos'), /only to exports/);
    assert.equal(detailsOf('consul'), '');
  });

  it('does not offer to move backups that stay on their platform', () => {
    const buttonOf = (system: string) =>
      applicableEntries(rowsOf(sampleEntry(system)).get('Backup folder')?.buttons)[0]?.[0];
    assert.deepEqual(['upsun', 'dcos', 'ucp', 'consul'].map(buttonOf), [
      'Move Exports…',
      'Move Exports…',
      'Move Backups…',
      'Move Backups…',
    ]);
  });

  it('names the environment that the verdict is about, and its backup by age', () => {
    const entry = { ...sampleEntry('upsun'), dependsOnPlatform: true };
    const cluster = { entry, state: clusterState(entry, { verdict }), mainGroup: 'main' };
    const [row] = settingRows(cluster, now);
    assert.match(applicableEntries(row?.details).join(), /status .* only about main\./);
    const headline = clusterPage(cluster, now).sheet.verdict?.title;
    assert.equal(headline, 'Restorable from the backup made just now.');
  });

  it('has all problems, while the tree has only their cause', () => {
    const error = { code: 'http.refused', category: 'failed', message: 'No.', next: '' } as const;
    const entry: ClusterEntry = {
      ...sampleEntry('consul'),
      health: { state: 'unreachable', error, at: now },
      unknown: [{ what: 'location', where: '/nas', error: { ...error, message: 'Not mounted.' } }],
      warnings: ['The token is sent without TLS.'],
    };
    const state = clusterState(entry, { verdict, idle: {} });
    assert.equal(worstProblemNode(entry, state, true)?.error, error);
    const titles = applicableEntries(clusterPage({ entry, state }, now).sheet.notices).map(
      ({ title }) => title,
    );
    assert.match(titles.join('|'), /Schedules don't seem.*\|No\.\|Not mounted\.\|The token/);
  });
});

describe('The row of a cluster’s only problem', () => {
  it('names a location that can’t be read', () => {
    const error = { code: 'copies.denied', category: 'failed', message: 'No.', next: '' } as const;
    const unknown = [{ what: 'location', where: '/nas', error } as const];
    const entry = { ...sampleEntry('consul'), unknown };
    const row = worstProblemNode(entry, clusterState(entry, { verdict }), true);
    assert.equal(row?.sheet(now).title, 'Copies not known');
  });

  it('starts a backup if one is overdue', () => {
    const entry = sampleEntry('consul');
    const overdue = { code: 'overdue', label: 'backup overdue', text: 'Late.' } as const;
    const reasons = [{ ...overdue, ...fixedBy('Back up.', 'backUp') }];
    const state = clusterState(entry, { verdict: { ...verdict, state: 'atRisk', reasons } });
    const row = worstProblemNode(entry, state, true);
    assert.equal(row?.sheet(now).title, 'Backup overdue');
    assert.equal(row.command, commands.createBackup);
  });
});
