import assert from 'node:assert/strict';
import type { ErrorInfo } from '../../../../src/core/errors';
import type { HostedBackup } from '../../../../src/core/model/model';
import type { HostedListingState } from '../../../../src/vscode/store/onDemandStore';
import { platformErrorOf } from '../../../../src/vscode/store/allBackups';
import { backupsNode } from '../../../../src/vscode/tree/backupsNode';
import { hostedStateDisplay } from '../../../../src/sheets/hosted';
import { backupTreeRow } from '../../../../src/sheets/rows/backupRow';
import { timeText } from '../../../../src/text/localTime';
import { sampleBackup, sampleEntry } from '../../../support/editor/entries';
import type { SheetNode } from '../../../../src/vscode/tree/nodes';
import { rowFacts } from '../../../../src/sheets/row';
import { platformBackup } from '../../../support/editor/platformBackup';

const now = new Date('2026-05-03T12:00:00Z');
const ready: HostedBackup = {
  id: '7',
  name: 'nightly.tar',
  state: 'ready',
  stateText: 'SUCCESS',
  created: '2026-05-03T10:00:00Z',
  finished: '2026-05-03T10:05:00Z',
  encrypted: true,
  where: 'manager1:/var/backups',
  fetch: true,
  facts: [],
};
const failed: HostedBackup = { ...ready, id: '6', state: 'failed', stateText: 'FAILED' };
const entry = sampleEntry('dcos');
const error: ErrorInfo = { code: 'ucp.api', category: 'failed', message: 'No.', next: 'Wait.' };
const group = (hosted: HostedListingState, of = entry) =>
  backupsNode(of, { of: () => hosted, open: () => undefined, close: () => undefined });
const children = (hosted: HostedListingState, of = entry) =>
  (group(hosted, of).children as () => SheetNode[])();
const shown = (hosted: HostedListingState, of = entry) =>
  children(hosted, of).map((node) => (node.backup?.hosted ? node.backup.id : node.kind));
const groupWords = (hosted: HostedListingState) => rowFacts(group(hosted).sheet(now), now);
const textsOf = ({ sheet }: SheetNode) => [sheet(now).title, ...rowFacts(sheet(now), now)];
const rowText = (hosted: HostedBackup, of = entry) => {
  const row = backupTreeRow(platformBackup(hosted), now, { system: of.definition });
  return [row.title, ...rowFacts(row, now)].join(' | ');
};
const time = timeText('2026-05-03T10:00:00Z', now);

describe('Backups on a platform', () => {
  it('are shown as loading, as a list, or as empty', () => {
    assert.deepEqual(shown({ asking: true }), ['loading']);
    assert.deepEqual(shown({ asking: false, backups: [ready, failed] }), ['7', '6']);
    assert.deepEqual(shown({ asking: false, backups: [] }), ['empty']);
  });

  it('are only known as last seen while the platform fails', () => {
    const lost = { ...entry, health: { state: 'unreachable', error } } as typeof entry;
    const errors = [
      platformErrorOf(entry, {}),
      platformErrorOf(entry, { error }),
      platformErrorOf(lost, {}),
    ];
    assert.deepEqual(errors, [undefined, error, error]);
  });

  it('stay below the error if a reload fails', () => {
    assert.deepEqual(shown({ asking: false, error }), ['error']);
    assert.deepEqual(shown({ asking: false, error, backups: [ready] }), ['error', '7']);
    assert.deepEqual(groupWords({ asking: false, error, backups: [ready] }), [
      '1',
      'not up to date',
    ]);
  });

  it('are shown as not available, not as an error, if the API is not configured or too old', () => {
    const usage: ErrorInfo = { ...error, category: 'usage', code: 'ucp.apiConnection' };
    const tooOld: ErrorInfo = { ...error, category: 'refused', code: 'ucp.apiTooOld' };
    const withFolder = sampleEntry('ucp', {}, [sampleBackup()]);
    for (const why of [usage, tooOld]) {
      const [note] = children({ asking: false, error: why });
      assert.ok(note?.kind === 'empty', why.code);
      assert.equal(note.sheet(now).title, 'No. Wait.');
      assert.deepEqual(shown({ asking: false, error: why }, withFolder), ['backup']);
    }
  });

  it('show an error row if access is denied or a secret is missing', () => {
    for (const code of [
      'ucp.apiDenied',
      'ucp.apiLogin',
      'config.secretMissing',
      'dcos.tokenExpired',
      'upsun.badToken',
    ]) {
      const refused: ErrorInfo = { ...error, category: 'refused', code };
      assert.deepEqual(shown({ asking: false, error: refused }), ['error'], code);
      assert.deepEqual(groupWords({ asking: false, error: refused }), ['unknown'], code);
    }
  });

  it('are counted with those that are in progress or failed', () => {
    const running: HostedBackup = { ...ready, state: 'inProgress' };
    assert.deepEqual(groupWords({ asking: false, backups: [running, failed, ready] }), [
      '3',
      '1 failed',
      '1 in progress',
    ]);
    assert.deepEqual(groupWords({ asking: true }), []);
  });

  it('are counted with those that the platform would not restore', () => {
    const refused: HostedBackup = { ...ready, id: '5', restore: 'It is not restorable.' };
    assert.deepEqual(groupWords({ asking: false, backups: [refused, ready] }), [
      '2',
      '1 not restorable',
    ]);
  });

  it('are in one list with those in the backup folder, newest first', () => {
    const stored = ['11', '09'].map((hour) =>
      sampleBackup({ created: `2026-05-03T${hour}:00:00Z` }),
    );
    const listing = { asking: false, backups: [ready] };
    assert.deepEqual(shown(listing, sampleEntry('ucp', {}, stored)), ['backup', '7', 'backup']);
  });

  it('show the newest ten, and count the failed ones among the older', () => {
    const rows = children({
      asking: false,
      backups: [...Array<HostedBackup>(11).fill(ready), failed],
    });
    assert.deepEqual(rows.slice(10).map(textsOf), [['Older', '2', '1 failed']]);
  });

  it('keep ten in sight after many restores, with the newest safety backup', () => {
    const safety = sampleBackup({ created: '2026-05-03T11:00:00Z', origin: { kind: 'safety' } });
    const listing = { asking: false, backups: Array<HostedBackup>(11).fill(ready) };
    const rows = children(listing, sampleEntry('ucp', {}, Array(12).fill(safety)));
    assert.deepEqual(
      rows.slice(0, 11).map(({ backup }) => backup?.safety === true),
      [true, ...Array<boolean>(10).fill(false)],
    );
    assert.deepEqual(rows.slice(11).map(textsOf), [
      ['More safety backups', '11'],
      ['Older', '1'],
    ]);
  });

  it('are grouped with the main group first, and name a group that has no backup', () => {
    const groups = ['a', 'main'].map((id) => ({ id, description: '' }));
    const backups = [{ ...ready, group: 'main', restore: true as const }];
    const listing = { asking: false, backups, groups, mainGroup: { id: 'main' } };
    assert.deepEqual(children(listing, sampleEntry('upsun')).map(textsOf), [
      ['main', '1 backup', '2 hours ago'],
      ['a', 'no backup', 'not in the cluster’s status'],
    ]);
  });

  it('start with their problem, and say where they are if the backup folder has backups too', () => {
    assert.equal(rowText(ready), `nightly.tar | ${time}`);
    assert.equal(rowText(ready, sampleEntry('ucp')), `nightly.tar | on the managers | ${time}`);
    assert.equal(rowText(failed), `Failed: nightly.tar | ${time}`);
    assert.match(rowText({ ...ready, state: 'inProgress' }), /^In progress: /);
    assert.match(rowText({ ...ready, restore: 'It says so.' }), /^Not restorable: /);
  });

  it('show their time or label instead of a generated name', () => {
    const names = ['cb-20260503T100000Z', 'prod-20260503T100000Z.tar', 'auto-1d-260503100000'];
    for (const name of names) assert.equal(rowText({ ...ready, name }), time);
    assert.equal(
      rowText({ ...ready, name: 'prod-20260503T100000Z-friday.tar' }),
      `friday | ${time}`,
    );
    assert.equal(rowText({ ...ready, name: 'before-restore' }), `Safety backup | ${time}`);
  });

  it('show their pin and expiry', () => {
    const expires = (hours: number) => new Date(now.getTime() + hours * 3_600_000).toISOString();
    const kept = { ...ready, name: ready.id, automated: true, expires: expires(5) };
    assert.equal(rowText(kept, sampleEntry('upsun')), `${time} | expires in 5 hours`);
    assert.match(rowText({ ...kept, expires: expires(46) }), /expires in 46 hours$/);
    assert.match(rowText({ ...kept, expires: expires(50) }), /expires in 2 days$/);
    assert.match(rowText({ ...ready, pinned: true }), /pinned/);
    assert.match(rowText({ ...kept, expires: expires(-1) }), /expired$/);
  });

  it('show the platform’s own word for an unknown state', () => {
    const odd = { state: 'unknown', stateText: 'PAUSED' } as const;
    assert.equal(hostedStateDisplay(odd).word, 'PAUSED');
    assert.equal(hostedStateDisplay({ ...odd, stateText: '' }).word, 'state unknown');
  });
});
