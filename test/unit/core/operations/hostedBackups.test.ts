import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openActivityFolder } from '../../../../src/host/state/activityFolder';
import { coreErrors } from '../../../../src/core/errors';
import type { HostedBackup } from '../../../../src/core/model/model';
import { recordActivity } from '../../../../src/core/operations/activity';
import { backUp } from '../../../../src/core/operations/backup/backup';
import { downloadHosted } from '../../../../src/core/operations/backup/downloadHosted';
import { planBackup } from '../../../../src/core/operations/backup/planBackup';
import {
  backupStorageOf,
  hostedAction,
  listHosted,
} from '../../../../src/core/operations/backupStorage';
import { planRestore } from '../../../../src/core/operations/restore/planRestore';
import { deleteBackup } from '../../../../src/core/operations/prune/deleteBackup';
import { restore } from '../../../../src/core/operations/restore/restore';
import {
  writeRetention,
  hostedRetentionOf,
} from '../../../../src/core/operations/prune/platformRetention';
import type {
  HostedRestorePlan,
  PlanLine,
  RemovePlan,
  RestorePlan,
} from '../../../../src/core/model/plan';
import type {
  Adapter,
  Capabilities,
  HostedBackups,
  HostedRestoreLines,
  HostedRetention,
  RetentionPlan,
  RetentionSettings,
  ClusterDependencies,
} from '../../../../src/core/ports';
import { createEncryptor } from '../../../../src/openpgp/encryptor';
import { openBackupFolder } from '../../../../src/backupFolder/backupFolder';
import { coreContext, assertFails, lettersFormat, lettersSystem } from '../mocks';

const kept: HostedBackup = {
  id: 'one',
  name: 'nightly',
  group: 'main',
  state: 'ready',
  stateText: 'READY',
  restore: true,
  created: '2026-11-20T12:00:00Z',
  facts: [],
};
const told: PlanLine = { severity: 'info', code: 'p.restarts', title: 'It restarts' };
const warned: PlanLine = { ...told, severity: 'warning' };
const blocker: PlanLine = {
  severity: 'blocker',
  code: 'p.busy',
  title: 'It is busy',
  detail: 'Wait for it.',
};

const settings: RetentionSettings = { kinds: [], editable: true };
const retentionPlan: RetentionPlan = {
  change: { kind: 'production', policy: { schedules: [] } },
  before: 'a',
  after: 'b',
  request: 'PATCH /settings',
  items: [],
  fingerprint: 'f',
};

/** A mock platform that stores its own backups. */
class MockPlatform implements Adapter {
  held: HostedBackup = kept;
  lines: Partial<HostedRestoreLines> = { items: [told] };
  removal: PlanLine[] = [];
  policy: Partial<RetentionPlan> = {};
  left: string[] = [];
  /** The calls, in order. */
  readonly calls: string[] = [];
  readonly asked: unknown[] = [];
  /** Runs in the middle of a restore. */
  during: () => Promise<void> | void = () => undefined;

  status = () => Promise.reject(new Error('Not asked here.'));
  inventory = () => Promise.resolve({ counts: {} });
  close = () => Promise.resolve();
  interrupted = () => Promise.resolve(this.left);
  resume = () => {
    this.calls.push('resume');
    this.left = [];
    return Promise.resolve(['Looked after.']);
  };
  readonly backupPlan: NonNullable<Capabilities['backupPlan']> = {
    plan: (_, request) => {
      this.note('planBackup', request);
      return Promise.resolve({ items: [told] });
    },
  };
  readonly retention: HostedRetention = {
    read: () => Promise.resolve(settings),
    plan: (change) => Promise.resolve({ ...retentionPlan, change, ...this.policy }),
    write: (plan) => {
      this.note('write', plan);
      return Promise.resolve(settings);
    },
  };
  readonly hosted: HostedBackups = {
    title: 'On the Platform',
    list: () => Promise.resolve({ backups: [this.held], warnings: ['One was not reached.'] }),
    create: (_, request, { progress }) => {
      this.note('create', request);
      progress({ phase: 'Making it', done: 50, unit: 'percent' });
      return Promise.resolve({ ...kept, id: 'made', name: 'made' });
    },
    restore: {
      list: () => Promise.resolve([]),
      plan: (_, request) => {
        this.note('planRestore', request);
        return Promise.resolve({ backup: this.held, items: [], ...this.lines });
      },
      run: async (_, request) => {
        this.note('restore', request);
        await this.during();
        return { ...this.held, stateText: 'RESTORED' };
      },
    },
    remove: {
      plan: (_, ref) => {
        this.note('planRemove', ref);
        return Promise.resolve({ backup: this.held, items: this.removal });
      },
      run: (_, ref) => {
        this.note('remove', ref);
        return Promise.resolve();
      },
    },
  };

  private note(name: string, request: unknown): void {
    this.calls.push(name);
    this.asked.push(request);
  }
}

describe('backups on a platform', () => {
  let folder: string;
  let platform: MockPlatform;
  let deps: ClusterDependencies;
  let context: ReturnType<typeof coreContext>;
  const ref = { id: 'one', group: 'main' };

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cluster-backup-hosted-'));
    platform = new MockPlatform();
    context = coreContext();
    deps = {
      name: 'prod',
      definition: lettersSystem({
        hosted: platform.hosted,
        backupPlan: platform.backupPlan,
        retention: { open: () => Promise.resolve(platform.retention) },
        modes: [
          { id: 'consistent', title: '', description: '', hosted: true },
          { id: 'live', title: '', description: '', hosted: true },
          { id: 'export', title: '', description: '' },
        ],
        exports: { title: 'Export', plural: 'Exports' },
      }),
      adapter: platform,
      backupFolder: openBackupFolder({ folder, clock: context.clock, log: context.log }),
      format: lettersFormat,
      encryptor: createEncryptor(),
      encryption: { kind: 'none' },
      decryption: {},
    };
  });
  afterEach(() => rm(folder, { recursive: true, force: true }));

  const plan = (safetyBackup = true) =>
    planRestore(ref, deps, { choices: { answers: { a: 'b' } }, safetyBackup }, context);
  const run = (made: HostedRestorePlan) => restore(ref, deps, { plan: made }, context);
  const planDeletion = async () => hostedAction(deps, 'remove').plan(undefined, ref, context);
  const deleteAs = (made: RemovePlan) =>
    deleteBackup(backupStorageOf(deps, undefined), made, context);
  const isFree = async () => (await deps.backupFolder.lock('prod', 'test')).release();
  /** Asserts that a change is refused while another run has the cluster's lock. */
  const refusedWhileLocked = async (attempt: () => Promise<unknown>) => {
    const before = [...platform.calls];
    const held = await deps.backupFolder.lock('prod', 'backup');
    await assertFails(attempt(), 'vault.locked', /prod/);
    assert.deepEqual(platform.calls, before);
    await held.release();
  };

  describe('are created', () => {
    it('in the first platform mode by default, with the requested options', async () => {
      const made = await backUp(deps, { label: 'abc', on: 'main', answers: { a: 'b' } }, context);
      assert.equal(made.hosted?.id, 'made');
      assert.deepEqual(await deps.backupFolder.list('prod'), []);
      assert.deepEqual(platform.asked, [
        {
          mode: 'consistent',
          label: 'abc',
          scope: undefined,
          on: 'main',
          encryption: { kind: 'none' },
          answers: { a: 'b' },
        },
      ]);
      await isFree();
    });

    it('only with a known mode and a valid label', async () => {
      await assertFails(
        backUp(deps, { mode: 'other' }, context),
        'core.unsupported',
        /no backup mode/,
      );
      await assertFails(backUp(deps, { label: 'a\nb' }, context), 'core.badLabel');
      assert.deepEqual(platform.calls, []);
    });

    it('only while the cluster is not locked', () =>
      refusedWhileLocked(() => backUp(deps, {}, context)));

    it('after an interrupted run is cleaned up', async () => {
      platform.left = ['something'];
      await backUp(deps, {}, context);
      assert.deepEqual(platform.calls, ['resume', 'create']);
    });

    it('after a plan that gets the same options and answers', async () => {
      const { items } = await planBackup(deps, { on: 'main', answers: { a: 'b' } }, context);
      assert.deepEqual(items, [told]);
      const { mode, on, answers } = platform.asked[0] as Record<string, unknown>;
      assert.deepEqual(
        { mode, on, answers },
        { mode: 'consistent', on: 'main', answers: { a: 'b' } },
      );
    });
  });

  it('and then listed, with warnings about what may be missing', async () => {
    const { backups, warnings } = await listHosted(deps, context);
    assert.deepEqual(backups, [kept]);
    assert.deepEqual(warnings, ['One was not reached.']);
  });

  describe('are restored', () => {
    const usual = {
      purpose: 'safety',
      scope: undefined,
      on: undefined,
      answers: undefined,
      encryption: { kind: 'none' },
    };

    it('after a safety backup, with the requested choices', async () => {
      platform.lines.safety = { mode: 'live', on: 'main', label: 'before-restore' };
      const made = await plan();
      assert.equal(made.possible, true);
      assert.equal(made.safetyBackup, true);
      assert.deepEqual(made.backup, kept);
      const result = await run(made);
      assert.deepEqual(platform.calls, ['planRestore', 'planRestore', 'create', 'restore']);
      assert.deepEqual(platform.asked[2], { ...usual, ...platform.lines.safety });
      const asked = { ref, choices: { answers: { a: 'b' } }, safetyBackup: true };
      assert.deepEqual(platform.asked[3], asked);
      assert.equal(result.safetyBackup, 'made');
      assert.equal(result.hosted?.stateText, 'RESTORED');
      assert.ok(
        context.updates.some(
          ({ phase, done }) => phase === 'Making a safety backup' && done === 50,
        ),
      );
      assert.deepEqual(await deps.backupFolder.list('prod'), []);
      await isFree();
    });

    it('with a safety backup in the first platform mode if the plan names no other', async () => {
      await run(await plan());
      assert.deepEqual(platform.asked[2], { ...usual, mode: 'consistent' });
    });

    it('without a safety backup if none is wanted', async () => {
      const made = await plan(false);
      assert.equal(made.safetyBackup, false);
      assert.equal((await run(made)).safetyBackup, undefined);
      assert.deepEqual(platform.calls, ['planRestore', 'planRestore', 'restore']);
    });

    it('without a safety backup that is not possible only if the user wants none', async () => {
      platform.lines.noSafetyBackup = 'The environment is off.';
      await assertFails(run(await plan()), 'core.notRestorable', /safety backup can't be made/);
      assert.ok(!platform.calls.includes('restore'));
      const made = await plan(false);
      assert.equal(made.safetyBackup, false);
      assert.equal(made.noSafetyBackup, 'The environment is off.');
      await run(made);
      assert.ok(!platform.calls.includes('create'));
    });

    it('only if the planned safety backup is still possible', async () => {
      const made = await plan();
      platform.lines.noSafetyBackup = 'It would take the place of the one to be restored.';
      await assertFails(run(made), 'core.planChanged', /would take the place/);
      assert.ok(!platform.calls.includes('restore'));
    });

    it('only if the safety backup succeeded', async () => {
      const made = await plan();
      platform.hosted.create = () =>
        Promise.reject(coreErrors.unsupported({ message: 'No room.' }));
      await assertFails(run(made), 'core.unsupported', /No room/);
      assert.ok(!platform.calls.includes('restore'));
      await isFree();
    });

    it('only while the cluster is not locked', async () => {
      const made = await plan();
      await refusedWhileLocked(() => run(made));
    });

    it('under the lock of the cluster', async () => {
      let locked = false;
      platform.during = async () => {
        await assertFails(deps.backupFolder.lock('prod', 'another'), 'vault.locked');
        locked = true;
      };
      await run(await plan());
      assert.ok(locked);
    });

    const changes: [what: string, change: (platform: MockPlatform) => void][] = [
      ['it is another backup', (p) => (p.held = { ...kept, created: '2026-11-21T12:00:00Z' })],
      ['it has another size', (p) => (p.held = { ...kept, bytes: 12 })],
      ['there is a new warning', (p) => (p.lines.items = [told, { ...warned, code: 'p.new' }])],
      ['what was told became a warning', (p) => (p.lines.items = [warned])],
      ['something blocks', (p) => (p.lines.items = [told, blocker])],
    ];
    for (const [what, change] of changes) {
      it(`unless ${what} since the plan was made`, async () => {
        const made = await plan();
        change(platform);
        await assertFails(run(made), 'core.planChanged', /[Nn]othing was changed/);
        assert.deepEqual(platform.calls, ['planRestore', 'planRestore']);
        await isFree();
      });
    }

    it('even if only their details changed or a warning is gone', async () => {
      platform.lines.items = [warned];
      const made = await plan();
      platform.held = { ...kept, facts: [['Deployment', 'x']] };
      platform.lines.items = [];
      await run(made);
      assert.ok(platform.calls.includes('restore'));
    });

    it('only if the plan is not blocked and is for this cluster', async () => {
      platform.lines.items = [blocker];
      const made = await plan();
      assert.equal(made.possible, false);
      const error = await assertFails(run(made), 'core.notRestorable', /nightly: It is busy/);
      assert.equal(error.next, 'Wait for it.');
      await assertFails(run({ ...made, cluster: 'stage' }), 'core.planChanged', /"stage"/);
      assert.deepEqual(platform.calls, ['planRestore']);
    });

    it('with an error that names the safety backup if the restore fails', async () => {
      const made = await plan();
      platform.during = () => {
        throw coreErrors.unexpected({ message: 'It broke.', next: 'Look there.' });
      };
      const error = await assertFails(run(made), 'core.unexpected', /It broke/);
      assert.match(error.next, /^Look there\. .*previous state .*safety backup made .*platform/);
      await isFree();
      const bare = await assertFails(run(await plan(false)), 'core.unexpected');
      assert.equal(bare.next, 'Look there.');
    });

    it('with an error that names the safety backup if the user cancels', async () => {
      const made = await plan();
      const stop = new AbortController();
      platform.during = () => {
        stop.abort();
        throw coreErrors.cancelled({ message: 'Cancelled.', next: 'It goes on by itself.' });
      };
      const attempt = restore(ref, deps, { plan: made }, { ...context, signal: stop.signal });
      const error = await assertFails(attempt, 'core.cancelled');
      assert.match(error.next, /^It goes on by itself\. .*previous state .*safety backup made/);
      await isFree();
    });

    it('only if the safety backup succeeds, and says that nothing was changed', async () => {
      const made = await plan();
      platform.hosted.create = () =>
        Promise.reject(coreErrors.unexpected({ message: 'It broke.', next: 'Look there.' }));
      const { message, next } = await assertFails(run(made), 'core.unexpected');
      assert.equal(message, 'The safety backup failed, so nothing was changed. It broke.');
      assert.match(next, /^Look there\. Or restore without a safety backup/);
      assert.ok(!platform.calls.includes('restore'));
    });

    it('only if the user did not cancel during the safety backup', async () => {
      const made = await plan();
      const stop = new AbortController();
      platform.hosted.create = () => {
        stop.abort();
        return Promise.resolve({ ...kept, id: 'made' });
      };
      const attempt = restore(ref, deps, { plan: made }, { ...context, signal: stop.signal });
      await assertFails(attempt, 'core.cancelled');
      assert.ok(!platform.calls.includes('restore'));
    });

    it('with an entry in the activity log, whatever the result', async () => {
      const journal = openActivityFolder({ folder: join(folder, 'journal'), clock: context.clock });
      const activity = {
        kind: 'restore',
        cluster: 'prod',
        by: 'test',
        subject: kept.name,
      } as const;
      const told = (made: HostedRestorePlan) =>
        recordActivity(journal, activity, ['hush'], context, (c) =>
          restore(ref, deps, { plan: made }, c),
        );
      await told(await plan());
      const made = await plan();
      platform.lines.items = [warned];
      await assertFails(told(made), 'core.planChanged');
      const [second, first] = await journal.list();
      assert.equal(first?.state, 'done');
      assert.equal(first.subject, 'nightly');
      assert.match(await journal.log(first.id), /previous state .*safety backup made/);
      assert.equal(second?.state, 'refused');
      assert.equal(second.error?.code, 'core.planChanged');
    });
  });

  describe('are deleted', () => {
    it('by ID and group, after the plan is checked again', async () => {
      const made = await planDeletion();
      await deleteAs(made);
      assert.deepEqual(platform.calls, ['planRemove', 'planRemove', 'remove']);
      assert.deepEqual(platform.asked[2], ref);
      await isFree();
    });

    it('only if no new warning appeared after the plan', async () => {
      platform.removal = [told];
      const made = await planDeletion();
      platform.removal = [warned];
      await assertFails(deleteAs(made), 'core.planChanged');
      assert.ok(!platform.calls.includes('remove'));
      await isFree();
    });

    it('only if there is no blocker', async () => {
      platform.removal = [blocker];
      const made = await planDeletion();
      const error = await assertFails(
        deleteAs(made),
        'core.notRemovable',
        /nightly can't be deleted: It is busy/,
      );
      assert.equal(error.next, 'Wait for it.');
      assert.deepEqual(platform.calls, ['planRemove']);
    });

    it('only while the cluster is not locked', async () => {
      const made = await planDeletion();
      await refusedWhileLocked(() => deleteAs(made));
    });
  });

  describe('have a retention policy that', () => {
    it('is read and planned without the lock, and written only under the lock', async () => {
      const held = await deps.backupFolder.lock('prod', 'backup');
      assert.deepEqual(await (await hostedRetentionOf(deps)).read(context), settings);
      const change = { kind: 'staging', policy: { schedules: [] } };
      const made = await (await hostedRetentionOf(deps)).plan(change, context);
      assert.deepEqual(made.change, change);
      await held.release();
      await refusedWhileLocked(() => writeRetention(deps, made, context));
      assert.deepEqual(await writeRetention(deps, made, context), settings);
      assert.deepEqual(platform.asked, [made]);
      await isFree();
    });

    const changes: [what: string, now: Partial<RetentionPlan>][] = [
      ['the settings are others', { fingerprint: 'g' }],
      ['another request would be sent', { request: 'PATCH /other' }],
      ['a backup would go that nobody knew of', { items: [warned] }],
    ];
    for (const [what, now] of changes) {
      it(`is not written if ${what} since the plan was made`, async () => {
        platform.policy = { items: [told] };
        const made = await (await hostedRetentionOf(deps)).plan(retentionPlan.change, context);
        platform.policy = { items: [told], ...now };
        await assertFails(writeRetention(deps, made, context), 'core.planChanged');
        assert.deepEqual(platform.calls, []);
        await isFree();
      });
    }

    it('is not written if the plan is blocked', async () => {
      platform.policy = { items: [blocker] };
      const made = await (await hostedRetentionOf(deps)).plan(retentionPlan.change, context);
      await assertFails(writeRetention(deps, made, context), 'core.badRetention', /It is busy/);
      assert.deepEqual(platform.calls, []);
      await isFree();
    });
  });

  describe('without support for an operation', () => {
    it('are refused as unsupported, before anything is changed', async () => {
      const made = await plan();
      const removal = await planDeletion();
      platform.calls.length = 0;
      delete platform.hosted.restore;
      delete platform.hosted.remove;
      await assertFails(run(made), 'core.unsupported');
      await assertFails(deleteAs(removal), 'core.unsupported');
      assert.deepEqual(platform.calls, []);
      await assertFails(plan(), 'core.unsupported', /Letters/);
      await assertFails(planDeletion(), 'core.unsupported');
      await assertFails(
        downloadHosted(deps, { id: 'one', origin: { kind: 'manual' } }, context),
        'core.unsupported',
      );
      await isFree();
    });

    it('are refused if the cluster type has no such backups and no retention settings', async () => {
      deps.definition = lettersSystem({ modes: deps.definition.capabilities.modes });
      await assertFails(
        Promise.resolve().then(() => listHosted(deps, context)),
        'core.unsupported',
      );
      await assertFails(backUp(deps, {}, context), 'core.unsupported');
      await assertFails(
        writeRetention(deps, retentionPlan, context),
        'core.unsupported',
        /no retention settings/,
      );
      await isFree();
    });
  });

  it('cannot be restored from an export in the backup folder', async () => {
    const source = {
      name: 'x.letters',
      size: 3,
      open: () => Promise.reject(new Error('Not read.')),
    };
    const attempt = planRestore(source, deps, { safetyBackup: false }, context);
    await assertFails(attempt, 'core.unsupported', /^Exports of Letters .*not restored/);
    const made = { cluster: 'prod', possible: true, items: [] } as unknown as RestorePlan;
    await assertFails(restore(source, deps, { plan: made }, context), 'core.unsupported');
    await isFree();
  });
});
