import assert from 'node:assert/strict';
import type { ErrorInfo } from '../../../../src/core/errors';
import type { HostedBackup } from '../../../../src/core/model';
import type { ClusterEntry } from '../../../../src/vscode/store/clusterStore';
import type { HostedListingState } from '../../../../src/vscode/store/onDemandStore';
import { hostedGroupNode } from '../../../../src/vscode/tree/hostedNodes';
import { hostedFacts, hostedStateDisplay } from '../../../../src/sheets/hosted';
import type { SheetNode } from '../../../../src/vscode/tree/nodes';
import { rowFacts } from '../../../../src/sheets/row';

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
const failed: HostedBackup = { ...ready, id: '8', state: 'failed', stateText: 'FAILED' };
const entry = {
  key: 'prod',
  config: { name: 'prod' },
  definition: { capabilities: {} },
} as ClusterEntry;
const error: ErrorInfo = { code: 'ucp.api', category: 'failed', message: 'No.', next: 'Wait.' };
const group = (hosted: HostedListingState) =>
  hostedGroupNode(entry, { of: () => hosted, open: () => undefined, close: () => undefined });
const children = (hosted: HostedListingState) => (group(hosted).children as () => SheetNode[])();
const shown = (hosted: HostedListingState) =>
  children(hosted).map((node) => node.hosted?.id ?? node.kind);
const groupWords = (hosted: HostedListingState) => rowFacts(group(hosted).sheet(now), now);
const backupWords = (backup: HostedBackup) =>
  rowFacts({ facts: hostedFacts(backup, {}, now) }, now);

describe('Backups on a platform', () => {
  it('are shown as loading, as a list, or as empty', () => {
    assert.deepEqual(shown({ asking: true }), ['loading']);
    assert.deepEqual(shown({ asking: false, backups: [ready, failed] }), ['7', '8']);
    assert.deepEqual(shown({ asking: false, backups: [] }), ['empty']);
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
    for (const why of [usage, tooOld]) {
      const [note] = children({ asking: false, error: why });
      assert.ok(note?.kind === 'empty', why.code);
      assert.equal(note.sheet(now).title, 'No. Wait.');
      assert.deepEqual(groupWords({ asking: false, error: why }), ['not available']);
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
      assert.deepEqual(groupWords({ asking: false, error: refused }), [], code);
    }
  });

  it('are counted with those that are in progress or failed', () => {
    const running: HostedBackup = { ...ready, state: 'inProgress' };
    assert.deepEqual(groupWords({ asking: false, backups: [running, failed, ready] }), [
      '3',
      '1 in progress',
      '1 failed',
    ]);
    assert.deepEqual(groupWords({ asking: true }), []);
  });

  it('show their state and location as text', () => {
    assert.deepEqual(backupWords(ready), [
      'ready',
      '2 hours ago',
      'encrypted',
      'manager1:/var/backups',
    ]);
    assert.equal(backupWords(failed)[0], 'failed');
    assert.equal(backupWords({ ...ready, state: 'inProgress' })[0], 'in progress');
    const { finished: _, ...open } = ready;
    assert.deepEqual(backupWords(open).slice(0, 2), ['ready', 'not finished']);
    assert.deepEqual(backupWords({ ...open, state: 'inProgress' })[1], '2 hours ago');
  });

  it('show their origin, mode and expiry, and whether they are restorable', () => {
    const kept: HostedBackup = {
      id: 'a',
      name: 'a',
      state: 'ready',
      stateText: 'CREATED',
      facts: [],
      automated: true,
      mode: 'live',
      restore: true,
    };
    const expires = (hours: number) => new Date(now.getTime() + hours * 3_600_000).toISOString();
    assert.deepEqual(backupWords({ ...kept, expires: expires(5) }), [
      'ready',
      'automated',
      'live',
      'expires in 5 hours',
    ]);
    assert.equal(backupWords({ ...kept, expires: expires(-1) }).at(-1), 'expired');
    assert.equal(backupWords({ ...kept, restore: 'It says so.' })[0], 'not restorable');
  });

  it('show the platform’s own word for an unknown state', () => {
    const odd = { state: 'unknown', stateText: 'PAUSED' } as const;
    assert.equal(hostedStateDisplay(odd).word, 'PAUSED');
    assert.equal(hostedStateDisplay({ ...odd, stateText: '' }).word, 'state unknown');
  });
});
