import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import type * as vscode from 'vscode';
import type { SecretNeed } from '../../../../src/core/config/secrets';
import type { PassphraseTestResult } from '../../../../src/runtime/calls/passphraseOperations';
import { OwnedSecrets } from '../../../../src/vscode/secrets/ownedSecrets';

const digest = createHash('sha256').update('encryption').digest('hex').slice(0, 32);
const RELEASED_KEY = `secret:prod.passphrase@${digest}`;

const passphraseIn = (workspace: string, cluster = 'prod'): SecretNeed => ({
  field: 'encryption.passphrase',
  reference: { secret: 'prod.passphrase' },
  binding: 'encryption',
  title: 'passphrase',
  file: `/${workspace}/cluster-backup.jsonc`,
  opens: { backupFolder: workspace, cluster },
});

/** @param newest the passphrase of the newest backup, by workspace */
function editor(newest: Record<string, string> = {}) {
  const stored = new Map<string, string>();
  const state = new Map<string, unknown>();
  const secrets = new OwnedSecrets(
    {
      get: (key) => Promise.resolve(stored.get(key)),
      store: (key, value) => Promise.resolve(void stored.set(key, value)),
    },
    {
      get: ((key: string) => state.get(key)) as vscode.Memento['get'],
      update: (key, value) => Promise.resolve(void state.set(key, value)),
    },
    {
      onLost: () => undefined,
      tryPassphrase: ({ backupFolder }, { passphrase }) => {
        const opens = newest[backupFolder] === passphrase ? 'present' : 'neither';
        const result = { opens } as PassphraseTestResult;
        return Promise.resolve(backupFolder in newest ? result : undefined);
      },
    },
  );
  const both = async (need: SecretNeed) => [await secrets.get(need), await secrets.previous(need)];
  return { secrets, stored, both };
}

describe('Stored secrets of the same name', () => {
  it('are not replaced by another workspace or cluster', async () => {
    const { secrets, both } = editor();
    await secrets.set(passphraseIn('a'), 'first', true);
    await secrets.set(passphraseIn('a'), 'second', true);
    await secrets.set(passphraseIn('b'), 'of b', true);
    await secrets.set(passphraseIn('a', 'other'), 'of other', true);
    assert.deepEqual(await both(passphraseIn('a')), ['second', ['first']]);
    assert.equal(await secrets.get(passphraseIn('b')), 'of b');
  });

  it('are separate for the webhooks of two workspaces', async () => {
    const { secrets } = editor();
    const hook = { field: '', reference: { secret: 'chat' }, binding: 'webhook', title: '' };
    for (const file of ['a', 'b']) await secrets.set({ ...hook, file }, `https://${file}`, false);
    assert.equal(await secrets.get({ ...hook, file: 'a' }), 'https://a');
  });

  it('are found as an earlier version stored them, also after another workspace stored its own', async () => {
    const { secrets, stored, both } = editor({ a: 'released' });
    stored.set(RELEASED_KEY, 'released').set(`former:${RELEASED_KEY}`, '["older"]');
    await secrets.set(passphraseIn('b'), 'of b', true);
    assert.deepEqual(await both(passphraseIn('a')), ['released', ['older']]);
    assert.equal(stored.get(RELEASED_KEY), 'released');
  });

  it('follow a moved workspace by its newest backup, and are not guessed without one', async () => {
    const { secrets, both } = editor({ moved: 'second' });
    await secrets.set(passphraseIn('a'), 'first', true);
    await secrets.set(passphraseIn('a'), 'second', true);
    assert.equal(await secrets.get(passphraseIn('a', 'renamed')), 'second');
    await secrets.set(passphraseIn('b'), 'of b', true);
    assert.deepEqual(await both(passphraseIn('moved')), ['second', ['first']]);
    assert.equal(await secrets.get(passphraseIn('new')), undefined);
  });

  it('do not stand in for a lost one', async () => {
    const { secrets, stored } = editor();
    await secrets.set(passphraseIn('a'), 'of a', true);
    stored.clear();
    await secrets.set(passphraseIn('b'), 'of b', true);
    assert.equal(await secrets.get(passphraseIn('a')), undefined);
    assert.equal(await secrets.isLost(passphraseIn('a')), true);
  });
});
