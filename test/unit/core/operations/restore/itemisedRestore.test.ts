import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { ClusterBackupError } from '../../../../../src/core/errors';
import type {
  BackupScope,
  RestoreChoices,
  ChangeResult,
  BackupFile,
} from '../../../../../src/core/model/model';
import { backUp } from '../../../../../src/core/operations/backup/backup';
import { planRestore } from '../../../../../src/core/operations/restore/planRestore';
import { restore } from '../../../../../src/core/operations/restore/restore';
import { resumeInterrupted } from '../../../../../src/core/operations/interruptedRuns';
import { type StoredSource, folderSource } from '../../../../../src/core/operations/storedSource';
import type { PlannedChange, RestorePlanItem } from '../../../../../src/core/model/plan';
import type {
  ItemisedAdapter,
  EncryptionRequest,
  DecryptionSecrets,
  ClusterDependencies,
} from '../../../../../src/core/ports';
import { createEncryptor } from '../../../../../src/openpgp/encryptor';
import { openBackupFolder } from '../../../../../src/backupFolder/backupFolder';
import { withPreviousPassphrases } from '../../../../../src/runtime/secrets/previousPassphrases';
import { keepNeededBackups } from '../../../../../src/core/operations/replace/neededBackups';
import { reencryptBackup } from '../../../../../src/core/operations/encrypt/reencrypt';
import { expectStored } from '../../../../support/expectResult';
import { coreContext, assertFails, lettersFormat, lettersSystem } from '../../mocks';
import { notCalled } from '../../../../support/capabilities';
import type { RestoreResult } from '../../../../../src/core/operations/restore/preparedRestore';
import { notWorkingError } from '../../../../../src/core/operations/restore/changeResults';

const context = coreContext();

class LettersCluster implements ItemisedAdapter {
  content = 'now end';
  changes: PlannedChange[] = [change('letter/a', 'create'), change('letter/b', 'leave')];
  items: RestorePlanItem[] = [];
  safety: BackupScope | undefined = { only: [{ kind: 'letter', name: 'a' }] };
  results: ChangeResult[] = [{ id: 'letter/a', result: 'done' }];
  left: string[] = [];
  /** The calls, in order. */
  readonly calls: string[] = [];
  readonly payloads: unknown[] = [];
  applied = '';
  /** The objects missing from its backups. */
  lacks: string[] = [];
  halfRestored: string[] = [];
  /** The encryption of the safety backup, as each plan was told. */
  readonly encryptions: unknown[] = [];

  status = () => Promise.reject(new Error('Not asked here.'));
  inventory = () => Promise.resolve({ counts: { Letter: 1 } });
  close = () => Promise.resolve();
  interrupted = () => Promise.resolve(this.left);
  resume = () => {
    this.calls.push('resume');
    this.left = [];
    return Promise.resolve(['Brought back.']);
  };
  backup: ItemisedAdapter['backup'] = ({ scope }) => {
    this.calls.push(`backup ${JSON.stringify(scope)}`);
    const stream = Readable.from([Buffer.from(this.content)]);
    return Promise.resolve({
      stream,
      notes: [],
      incomplete: this.lacks,
      halfRestored: this.halfRestored,
    });
  };
  openRestore: ItemisedAdapter['openRestore'] = ({ choices, payloads, open, safetyBackup }) => ({
    plan: async () => {
      this.encryptions.push(safetyBackup?.encryption?.kind);
      const head = await open();
      const first = (await head.toArray()) as Buffer[];
      this.calls.push(`plan ${Buffer.concat(first).toString()} ${JSON.stringify(choices)}`);
      this.payloads.push(payloads);
      const { items, changes, safety } = this;
      const apply = async () => this.write(await open('verified'), changes);
      return { items, changes, ...(safety === undefined ? {} : { safety }), apply };
    },
  });
  write = async (stream: Readable, changes: readonly PlannedChange[]) => {
    this.calls.push(`apply ${changes.map(({ id }) => id).join()}`);
    this.applied = Buffer.concat((await stream.toArray()) as Buffer[]).toString();
    return this.results;
  };
}

function change(id: string, action: PlannedChange['action']): PlannedChange {
  return { id, kind: 'letter', name: id, action, chosen: true };
}

const definition = lettersSystem({
  parts: [{ id: 'vowels', title: 'Vowels', description: '', byDefault: true }],
  contents: { scopes: ['letter'], groups: [], list: notCalled },
});

describe('a restore of selected objects', () => {
  let folder: string;
  let cluster: LettersCluster;
  let deps: ClusterDependencies;
  const choices: RestoreChoices = { conflict: 'rename' };

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cluster-backup-items-'));
    cluster = new LettersCluster();
    deps = {
      name: 'prod',
      definition,
      adapter: cluster,
      backupFolder: openBackupFolder({ folder, clock: context.clock, log: context.log }),
      format: lettersFormat,
      encryptor: createEncryptor(),
      encryption: { kind: 'none' },
      decryption: {},
    };
  });
  afterEach(() => rm(folder, { recursive: true, force: true }));

  const source = (text: string): StoredSource => ({
    name: 'some.letters',
    size: text.length,
    open: () => Promise.resolve(Readable.from([Buffer.from(text)])),
  });
  const plan = (text = 'then end') =>
    planRestore(source(text), deps, { safetyBackup: true, choices }, context);

  /** Restores an encrypted backup into the cluster, which has no encryption. Returns the safety backup. */
  async function restoreEncrypted(encryption: EncryptionRequest, decryption: DecryptionSecrets) {
    deps.encryptor = withPreviousPassphrases(createEncryptor({ s2kCount: 96 }));
    const backup = await expectStored(backUp({ ...deps, name: 'lost', encryption }, {}, context));
    const from = folderSource(deps.backupFolder, backup);
    const given = { ...deps, decryption };
    const planned = await planRestore(from, given, { safetyBackup: true }, context);
    await restore(from, given, { plan: planned }, context);
    assert.deepEqual(cluster.encryptions, [encryption.kind, encryption.kind]);
    const [safety] = await deps.backupFolder.list('prod');
    assert.ok(safety);
    assert.deepEqual(safety.manifest.encryption, backup.manifest.encryption);
    return safety;
  }

  async function decrypted(backup: BackupFile, secrets: DecryptionSecrets): Promise<string> {
    const plain = await deps.encryptor.decrypt(await deps.backupFolder.read(backup), secrets);
    return (await plain.toArray()).join('');
  }

  it('encrypts the safety backup with the passphrase that opened the backup, and blocks no later one', async () => {
    const previous = 'the previous passphrase';
    const passphrase = 'the current passphrase';
    const safety = await restoreEncrypted(
      { kind: 'passphrase', passphrase: previous },
      { passphrase, previousPassphrases: [previous] },
    );
    assert.equal(await decrypted(safety, { passphrase: previous }), 'now end');

    for (const encryption of [{ kind: 'none' }, { kind: 'passphrase', passphrase }] as const) {
      const later = backUp({ ...deps, encryption, decryption: { passphrase } }, {}, context);
      assert.equal((await expectStored(later)).manifest.encryption.kind, encryption.kind);
    }
  });

  it('encrypts the safety backup only for the key that opened the backup', async () => {
    const { generateKey } = await import('openpgp');
    const keyPassphrase = 'opens the key';
    const own = await generateKey({ userIDs: [{ name: 'own' }], passphrase: keyPassphrase });
    const other = await generateKey({ userIDs: [{ name: 'other' }] });
    const secrets = { privateKeys: [other.privateKey, own.privateKey], keyPassphrase };
    const safety = await restoreEncrypted(
      { kind: 'openpgp', publicKeys: [own.publicKey] },
      secrets,
    );
    assert.equal(await decrypted(safety, secrets), 'now end');
  });

  it('accepts a safety backup of half-restored data, while any other backup of it is incomplete', async () => {
    cluster.halfRestored = ['letter/a'];
    await restore(source('then end'), deps, { plan: await plan() }, context);
    const [safety] = await deps.backupFolder.list('prod');
    assert.deepEqual(safety?.manifest.halfRestored, ['letter/a']);
    const { manifest } = await expectStored(backUp(deps, {}, context));
    assert.deepEqual([manifest.incomplete, manifest.halfRestored], [['letter/a'], ['letter/a']]);
    assert.match(String(manifest.notes), /Half restored.*letter\/a/);
  });

  it('finds a backup that it needs after a re-encryption', async () => {
    const { backupFolder } = deps;
    const { id } = (await expectStored(backUp(deps, {}, context))).manifest;
    await keepNeededBackups(deps, [id], context);
    const [needed] = await backupFolder.list();
    assert.ok(needed);
    const encryption = { kind: 'passphrase', passphrase: 'a new passphrase' } as const;
    const { manifest } = await reencryptBackup(
      needed,
      { ...deps, encryption, ending: '.letters.gpg' },
      context,
    );
    assert.deepEqual([manifest.neededBy, manifest.previousIds], [['prod'], [id]]);
  });

  it('gives no date to a re-encrypted import whose time is not known', async () => {
    const made = await expectStored(backUp(deps, {}, context));
    const { snapshot: _, ...unread } = made.manifest;
    const encryption = { kind: 'passphrase', passphrase: 'a new passphrase' } as const;
    const { manifest } = await reencryptBackup(
      { ...made, manifest: { ...unread, origin: { kind: 'adopted' } } },
      { ...deps, encryption, ending: '.letters.gpg' },
      context,
    );
    assert.match(manifest.file, /^prod-00000000T000000Z-undated-\w{6}\./);
  });

  it('says that a cancelled restore may be done in part, and names the safety backup', async () => {
    cluster.write = () => Promise.reject(AbortSignal.abort().reason as Error);
    await assert.rejects(restore(source('then end'), deps, { plan: await plan() }, context), {
      code: 'core.cancelled',
      next: /done in part.*[0-9A-Z]{26}/,
      changes: [{ id: 'letter/a', result: 'notReached' }],
    });
  });

  it('plans changes instead of a comparison, and keeps the choices', async () => {
    const made = await plan();
    assert.deepEqual(made.changes, cluster.changes);
    assert.deepEqual(made.choices, choices);
    assert.deepEqual(made.comparison, []);
    assert.deepEqual(made.safetyScope, cluster.safety);
    assert.equal(made.possible, true);
    assert.deepEqual(cluster.calls, [`plan then end ${JSON.stringify(choices)}`]);
  });

  it('is not possible if no selected object needs a change', async () => {
    cluster.changes = [change('letter/a', 'leave'), change('letter/b', 'conflict')];
    assert.equal((await plan()).possible, false);
    cluster.changes = [{ ...change('letter/a', 'create'), chosen: false }];
    assert.equal((await plan()).possible, false);
  });

  it('does not plan changes from a damaged backup', async () => {
    const made = await plan('cut off');
    assert.equal(made.possible, false);
    assert.equal(made.items[0]?.code, 'snapshot.truncated');
    assert.deepEqual(cluster.calls, []);
  });

  it('verifies an intact source once for several plans, but a damaged one each time', async () => {
    let opened = 0;
    const counting: StoredSource = {
      ...source('then end'),
      open: () => {
        opened++;
        return Promise.resolve(Readable.from([Buffer.from('then end')]));
      },
    };
    // Each plan reads the start of the backup.
    const first = await planRestore(counting, deps, { safetyBackup: true }, context);
    assert.equal(opened, 2);
    const known = { safetyBackup: true, known: first };
    const second = await planRestore(counting, deps, known, context);
    assert.equal(opened, 3);
    assert.equal(second.fingerprint, first.fingerprint);
    const damaged = await plan('cut off');
    await planRestore(counting, deps, { safetyBackup: true, known: damaged }, context);
    assert.equal(opened, 5);
  });

  it('makes a safety backup of the affected objects, then applies the verified backup', async () => {
    const made = await plan();
    const payloads = { 'secret/x': 'eA==' };
    const result = await restore(source('then end'), deps, { plan: made, payloads }, context);
    assert.deepEqual(cluster.calls.slice(1), [
      `plan then end ${JSON.stringify(choices)}`,
      'backup {"only":[{"kind":"letter","name":"a"}]}',
      'apply letter/a,letter/b',
    ]);
    assert.equal(cluster.applied, 'then end');
    assert.deepEqual(cluster.payloads.at(-1), payloads);
    assert.deepEqual(result.changes, cluster.results);
    const safety = (await deps.backupFolder.list('prod')).at(0)?.manifest;
    assert.equal(safety?.id, result.safetyBackup);
    assert.equal(safety?.origin.kind, 'safety');
    assert.deepEqual(safety.scope, cluster.safety);
  });

  it('warns about expiring keys, in the plan and with each backup', async () => {
    const soon = { code: 'openpgp.keyExpires', message: 'Key A expires soon.', next: 'Extend it.' };
    const asked: unknown[] = [];
    const encryptor = {
      ...deps.encryptor,
      warnings: (request: unknown) => Promise.resolve(asked.push(request) > 0 ? [soon] : []),
    };
    const encryption = { kind: 'openpgp' as const, publicKeys: [] };
    const own = { ...deps, encryptor, encryption };
    const { items } = await planRestore(source('then end'), own, { safetyBackup: true }, context);
    const line = items.find(({ code }) => code === soon.code);
    assert.deepEqual([line?.severity, line?.title], ['warning', soon.message]);
    assert.deepEqual(asked, [{ ...encryption, evenExpired: true }]);
    const without = await planRestore(source('then end'), own, { safetyBackup: false }, context);
    assert.ok(!without.items.some(({ code }) => code === soon.code));

    const warned: string[] = [];
    const log = { ...context.log, warn: (message: string) => void warned.push(message) };
    const plain = { ...deps, encryptor };
    await backUp(plain, { origin: { kind: 'manual' } }, { ...context, log });
    assert.deepEqual(warned, ['Key A expires soon. Extend it.']);
  });

  it('restores nothing if the safety backup lacks an affected object', async () => {
    const made = await plan();
    cluster.lacks = ['letter/a'];
    const run = restore(source('then end'), deps, { plan: made }, context);
    await assertFails(run, 'core.notRestorable', /nothing was changed\. Missing: letter\/a/);
    assert.ok(!cluster.calls.some((call) => call.startsWith('apply')));
  });

  it('refuses if the action for a selected object changed after the plan', async () => {
    const made = await plan();
    cluster.changes = [change('letter/a', 'update'), change('letter/b', 'leave')];
    const run = restore(source('then end'), deps, { plan: made }, context);
    await assertFails(run, 'core.planChanged', /letter\/a/);
    assert.ok(!cluster.calls.some((call) => call.startsWith('apply')));
    assert.deepEqual(await deps.backupFolder.list('prod'), []);
  });

  it('does not go on without an object that was confirmed, or with an object that was never shown', async () => {
    const options = { plan: await plan(), keepsToPlan: false };
    for (const changes of [
      [change('letter/a', 'conflict'), change('letter/b', 'update')],
      [change('letter/a', 'cannot'), change('letter/b', 'update')],
      [change('letter/a', 'leave'), change('letter/b', 'leave')],
      [...cluster.changes, change('letter/c', 'update')],
    ]) {
      cluster.changes = changes;
      await assert.rejects(restore(source('then end'), deps, options, context), {
        isPlanOutdated: true,
      });
    }
  });

  it('asks again if an object without a version differs in a further field', async () => {
    cluster.changes = [{ ...change('letter/a', 'update'), differences: ['ink'] }];
    const options = { plan: await plan(), keepsToPlan: true };
    cluster.changes = [{ ...change('letter/a', 'update'), differences: ['ink', 'size'] }];
    await assert.rejects(restore(source('then end'), deps, options, context), {
      isPlanOutdated: true,
    });
  });

  it('ignores changes to objects that were not selected', async () => {
    const made = await plan();
    cluster.changes.push({ ...change('letter/c', 'conflict'), chosen: false });
    await restore(source('then end'), deps, { plan: made }, context);
  });

  it('refuses if a blocker appeared after the plan', async () => {
    const made = await plan();
    cluster.items = [{ severity: 'blocker', code: 'letters.gone', title: 'It is gone' }];
    const run = restore(source('then end'), deps, { plan: made }, context);
    await assertFails(run, 'core.notRestorable', /It is gone/);
  });

  it('never finishes sending a backup that differs from the planned one', async () => {
    const made = await plan();
    const run = restore(source('else end'), deps, { plan: made }, context);
    await assertFails(run, 'core.planChanged', /has changed since/);
    assert.equal(cluster.applied, '');
  });

  it('says what was done, what failed and what was not reached', async () => {
    const made = await plan();
    cluster.results = [
      { id: 'letter/a', result: 'done' },
      { id: 'letter/b', result: 'failed', message: 'no ink' },
      { id: 'letter/c', result: 'notReached' },
    ];
    await assert.rejects(
      restore(source('then end'), deps, { plan: made }, context),
      (error: ClusterBackupError) => {
        assert.equal(error.code, 'core.restoreIncomplete');
        assert.match(error.message, /1 of 3 done.*letter\/b \(no ink\).*not started: letter\/c/);
        assert.match(error.next, /safety backup \w{26}\.$/);
        assert.ok(error.next.endsWith(`${error.safetyBackup ?? 'none'}.`));
        assert.equal(error.changes?.length, 3);
        return true;
      },
    );
    // The lock is free again.
    await (await deps.backupFolder.lock('prod', 'test')).release();
  });

  it('cleans up an interrupted run before a backup and before a restore', async () => {
    cluster.left = ['service x'];
    await backUp(deps, { origin: { kind: 'manual' } }, context);
    assert.deepEqual(cluster.calls, ['resume', 'backup undefined']);
    cluster.left = ['service x'];
    const made = await plan();
    await restore(source('then end'), deps, { plan: made }, context);
    assert.equal(cluster.calls[3], 'resume');
  });

  it('waits for a scheduled backup, but not for other work', async () => {
    const made = await plan();
    const run = (progress = context.progress) =>
      restore(source('then end'), deps, { plan: made }, { ...context, progress });
    const manual = await deps.backupFolder.lock('prod', 'backup');
    await assertFails(run(), 'vault.locked', /prod/);
    await manual.release();
    const scheduled = await deps.backupFolder.lock('prod', 'scheduled backup');
    let release: Promise<void> | undefined;
    await run(({ phase }) => {
      if (phase === 'Waiting for a scheduled backup') release ??= scheduled.release();
    });
    assert.ok(release !== undefined);
  });

  it('cleans up an interrupted run only while the cluster is not locked', async () => {
    assert.deepEqual(await resumeInterrupted(deps, context), []);
    cluster.left = ['service x'];
    const held = await deps.backupFolder.lock('prod', 'backup');
    await assertFails(resumeInterrupted(deps, context), 'vault.locked', /prod/);
    assert.deepEqual(cluster.calls, []);
    await held.release();
    assert.deepEqual(await resumeInterrupted(deps, context), ['Brought back.']);
    assert.deepEqual(await resumeInterrupted(deps, context), []);
  });

  it('refuses unknown parts, unknown object types and an empty selection for a backup', async () => {
    const ask = (scope: BackupScope) =>
      expectStored(backUp(deps, { scope, origin: { kind: 'manual' } }, context));
    await assertFails(ask({ parts: ['consonants'] }), 'core.unsupported', /part "consonants"/);
    await assertFails(
      ask({ only: [{ kind: 'word', name: 'a' }] }),
      'core.unsupported',
      /type "word"/,
    );
    await assertFails(ask({ parts: [] }), 'core.unsupported', /Nothing was selected/);
    assert.deepEqual(cluster.calls, []);
    const scope = { parts: ['vowels'], only: [{ kind: 'letter', name: 'a' }] };
    const { manifest } = await ask(scope);
    assert.deepEqual(manifest.scope, scope);
    const usual = await ask({ parts: ['vowels'] });
    assert.deepEqual(usual.manifest.scope, { parts: ['vowels'], whole: true });
    assert.ok((await readdir(join(folder, 'prod'))).length > 0);
  });
});

describe('The activity of a restore', () => {
  it('has an error if an object does not work afterwards', () => {
    const done = { id: 'service/web', result: 'done' } as const;
    const errorOf = (change: ChangeResult) =>
      notWorkingError({ checks: [], changes: [done, change] } as RestoreResult);
    assert.equal(errorOf({ ...done, warning: 'Slow.' }), undefined);
    assert.match(errorOf({ ...done, problem: 'It crashes.' })?.message ?? '', /web\. It crashes/);
  });
});
