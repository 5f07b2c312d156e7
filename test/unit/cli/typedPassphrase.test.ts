import assert from 'node:assert/strict';
import type { PassphraseTestResult } from '../../../src/runtime/calls/passphraseOperations';
import type { ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';
import { consul } from '../../../src/systems/consul/definition';
import { backup, type CliScenario, cluster, ID, paramsOfCall, run } from './mocks';

const tried = (opens: PassphraseTestResult['opens']): PassphraseTestResult => ({
  id: ID,
  file: 'prod.snap.gpg',
  created: '2026-11-20T12:00:00.000Z',
  opens,
});

/** A cluster whose backups open with "right". With `none`, it has no backup yet. */
function world(typed: string, none = false): CliScenario {
  return {
    config: { clusters: [cluster({ encryption: { passphrase: { secret: 'pw' } } })] },
    typed,
    operations: {
      backup: () => Promise.resolve({ backup: backup() }),
      tryPassphrases: ({ decryption }) =>
        Promise.resolve(
          none ? [] : [tried(decryption.passphrase === 'right' ? 'present' : 'neither')],
        ),
    },
  };
}

describe('A passphrase that is typed', () => {
  const used = (outcome: Awaited<ReturnType<typeof run>>) =>
    (paramsOfCall(outcome, 'backup') as { cluster: ResolvedCluster } | undefined)?.cluster
      .encryption;

  it('is asked for once if it opens the newest backup', async () => {
    const outcome = await run(['backup', 'prod'], world('right'));
    assert.deepEqual(used(outcome), { kind: 'passphrase', passphrase: 'right' });
    assert.equal(outcome.err.match(/: $/gm)?.length, 1);
  });

  it('is used for another cluster only if it opens the newest backup of that one', async () => {
    const passphrases: Record<string, string> = { a: 'right', b: 'right', c: 'another' };
    const clusters = Object.keys(passphrases).map((name) =>
      cluster({ name, encryption: { passphrase: { secret: name } } }),
    );
    const { calls } = await run(['backup', '--all'], {
      config: { clusters },
      typed: 'right\nanother',
      operations: {
        backup: () => Promise.resolve({ backup: backup() }),
        tryPassphrases: ({ cluster: name, decryption: { passphrase } }) =>
          Promise.resolve([tried(passphrase === passphrases[name] ? 'present' : 'neither')]),
      },
    });
    const backedUp = calls.filter(({ name }) => name === 'backup');
    assert.deepEqual(
      backedUp.map(({ p }) => (p as { cluster: ResolvedCluster }).cluster.decryption.passphrase),
      Object.values(passphrases),
    );
  });

  it('is asked for twice if it is the first passphrase', async () => {
    const outcome = await run(
      ['backup', 'prod'],
      world('the first\nthe frist\nthe first\nthe first', true),
    );
    assert.deepEqual(used(outcome), { kind: 'passphrase', passphrase: 'the first' });
    assert.match(outcome.err, /did not match/);
  });

  it('can be corrected or confirmed as new if it does not open the newest backup', async () => {
    const corrected = await run(['backup', 'prod'], world('not right\n\nright'));
    assert.deepEqual(used(corrected), { kind: 'passphrase', passphrase: 'right' });
    assert.match(corrected.err, /does not open the newest backup, prod\.snap\.gpg/);
    const changed = await run(['backup', 'prod'], world('a new one\na new one'));
    assert.deepEqual(used(changed), { kind: 'passphrase', passphrase: 'a new one' });
  });

  it('follows the rule for new passphrases, also after a mistake', async () => {
    for (const isFirst of [true, false]) {
      const typed = 'x\nlong enough\nlong enough';
      const outcome = await run(['backup', 'prod'], world(typed, isFirst));
      assert.deepEqual(used(outcome), { kind: 'passphrase', passphrase: 'long enough' });
      assert.match(outcome.err, /Use at least 8 characters/);
    }
  });

  it('follows the stricter rule of a cluster type, unless it opens the newest backup', async () => {
    const systems = [{ ...consul, passphraseRule: { minLength: 12, advice: 'It needs 12.' } }];
    const typed = 'only eleven\njust twelve!\njust twelve!';
    const outcome = await run(['backup', 'prod'], { ...world(typed, true), systems });
    assert.deepEqual(used(outcome), { kind: 'passphrase', passphrase: 'just twelve!' });
    assert.match(outcome.err, /It needs 12\./);
    const known = await run(['backup', 'prod'], { ...world('right'), systems });
    assert.deepEqual(used(known), { kind: 'passphrase', passphrase: 'right' });
  });
});

describe('cluster-backup manage passphrase', () => {
  const env = { CLUSTER_BACKUP_SECRET_PW: 'new', CLUSTER_BACKUP_SECRET_PW_FORMER: 'old\nolder' };
  const files = [{ file: 'prod.snap.gpg', at: '/backups', encryption: 'old' as const }];
  const replacements = { files, copies: [], left: [] };
  const of = (...opens: PassphraseTestResult['opens'][]): CliScenario => ({
    config: { clusters: [cluster({ encryption: { passphrase: { secret: 'pw' } } })] },
    env,
    operations: {
      tryPassphrases: () => Promise.resolve(opens.map(tried)),
      hasExposedRepository: () => Promise.resolve(false),
      planEncryption: () =>
        Promise.resolve({
          ...replacements,
          isIndexOutdated: false,
          hasRepositories: false,
          warnings: [],
          current: [],
        }),
      applyEncryption: () => Promise.resolve(replacements),
    },
  });

  it('shows which passphrase opens each backup, including previous ones from the environment', async () => {
    const outcome = await run(['manage', 'passphrase', 'prod'], of('present', 'former'));
    assert.equal(outcome.code, 0, outcome.err);
    assert.match(outcome.out, /current passphrase\n.*previous passphrase\n/);
    assert.deepEqual(
      (paramsOfCall(outcome, 'tryPassphrases') as { decryption: unknown }).decryption,
      {
        passphrase: 'new',
        previousPassphrases: ['old', 'older', 'old\nolder'],
      },
    );
  });

  it('exits with 3 if no known passphrase opens a backup', async () => {
    const { code, err } = await run(['manage', 'passphrase', 'prod'], of('present', 'neither'));
    assert.equal(code, 3);
    assert.match(err, /1 backup of "prod" can't be opened.*CLUSTER_BACKUP_SECRET_PW_FORMER/s);
  });

  it('re-encrypts only after a confirmation', async () => {
    const unasked = await run(['manage', 'passphrase', 'prod', '--encrypt-again'], of('former'));
    assert.match(unasked.err, /cli\.confirmationNeeded/);
    assert.equal(paramsOfCall(unasked, 'applyEncryption'), undefined);
    const done = await run(
      ['manage', 'passphrase', 'prod', '--encrypt-again', '--yes'],
      of('former'),
    );
    assert.equal(done.code, 0, done.err);
    assert.match(done.out, /prod\.snap\.gpg +old encryption.*Re-encrypted: 1 backup\./s);
    const typed = { ...of('former'), typed: 'yes' };
    assert.equal((await run(['manage', 'passphrase', 'prod', '--encrypt-again'], typed)).code, 0);
  });
});
