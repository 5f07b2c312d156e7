import assert from 'node:assert/strict';
import { dcos } from '../../../../../src/systems/dcos/definition';
import {
  type HostedBackup,
  type HostedState,
  labelProblem,
} from '../../../../../src/core/model/model';
import { backupStorageOf } from '../../../../../src/core/operations/backupStorage';
import { planPrune, prune } from '../../../../../src/core/operations/prune/prune';
import { scheduledBackup } from '../../../../../src/core/operations/scheduledRuns';
import { parseScheduledLabel, scheduledLabel } from '../../../../../src/core/backups/hostedPolicy';
import type {
  Capabilities,
  HostedBackups,
  ClusterDependencies,
} from '../../../../../src/core/ports';
import { temporaryBackupFolder } from '../../../backupFolder/fixtures';
import { coreContext, assertFails, lettersSystem } from '../../mocks';

const NOW = new Date('2026-11-22T12:00:00.000Z');
const POLICY = { schedules: [{ interval: '1d', count: 2 }], manualCount: 0 };

const onPlatform = (deps: ClusterDependencies) => ({
  ...backupStorageOf(deps, undefined),
  policy: POLICY,
});

describe('scheduled backups on a platform', () => {
  const listed: HostedBackup[] = [];
  let deps: ClusterDependencies;
  let remove: () => Promise<void>;

  const deletion: NonNullable<HostedBackups['remove']> = {
    plan: (_, { id }) =>
      Promise.resolve({ backup: listed.find((one) => one.id === id) as HostedBackup, items: [] }),
    run: (_, { id }) => {
      listed.splice(
        listed.findIndex((one) => one.id === id),
        1,
      );
      return Promise.resolve();
    },
  };
  const withoutDeletion: HostedBackups = {
    title: 'There',
    list: () => Promise.resolve({ backups: [...listed].reverse(), warnings: [] }),
    create: (_, { label = '' }) => Promise.resolve(add(label)),
  };
  const hosted = { ...withoutDeletion, remove: deletion };

  beforeEach(async () => {
    const { backupFolder, remove: away } = await temporaryBackupFolder();
    remove = away;
    listed.length = 0;
    const definition = lettersSystem({
      modes: [{ id: 'kept', title: '', description: '', hosted: true }],
      hosted,
    });
    const encryption = { kind: 'none' };
    deps = { name: 'prod', definition, backupFolder, encryption, adapter: {} } as never;
  });
  afterEach(() => remove());

  function add(name: string, state: HostedState = 'ready'): HostedBackup {
    const created = '2026-11-01T00:00:00.000Z';
    const made = { id: `${name}.0`, name, state, stateText: state, created, facts: [] };
    listed.push(made);
    return made;
  }
  const context = { ...coreContext(), clock: { now: () => NOW } };
  const names = () => listed.map(({ name }) => name);
  const auto = (daysAgo: number) =>
    scheduledLabel('1d', new Date(NOW.getTime() - daysAgo * 86_400_000));

  it('are recognised by a label that every cluster type accepts', () => {
    const label = scheduledLabel('9999M', NOW);
    assert.equal(label, 'auto-9999M-261122120000');
    assert.equal(labelProblem(label, dcos), undefined);
    for (const name of [label, `prod-20261122T120000Z-${label}.tar`]) {
      const told = parseScheduledLabel({ name } as HostedBackup);
      assert.deepEqual(told, { schedule: '9999M', at: NOW.getTime() + 999 });
    }
    for (const name of [
      'auto-nightly',
      'auto-1d-2611',
      'xauto-1d-261122120000',
      'auto-1d-269922120000',
    ]) {
      assert.equal(parseScheduledLabel({ name } as HostedBackup), undefined, name);
    }
  });

  it('are made once per scheduled time', async () => {
    const run = { schedule: '1d', since: '2026-11-22T00:00:00.000Z' };
    const record = (c: typeof context, make: (c: never) => Promise<{ id: string }>) =>
      make(c as never);
    add('by-hand');
    const made = await scheduledBackup(deps, run, record as never, context);
    assert.equal(made?.id, 'auto-1d-261122120000.0');
    const later = { ...context, clock: { now: () => new Date(NOW.getTime() + 5_000) } };
    assert.equal(await scheduledBackup(deps, run, record as never, later), undefined);
    assert.deepEqual(names(), ['by-hand', 'auto-1d-261122120000']);
  });

  it('are pruned by the policy, and no other backup is', async () => {
    add('by-hand');
    add(auto(5));
    add(auto(4), 'failed');
    add(auto(3), 'restoring');
    add(auto(2));
    add(auto(1));
    const stay = ['by-hand', auto(3), auto(2), auto(1)];
    const plan = await planPrune(onPlatform(deps), context);
    assert.deepEqual(
      plan.items.flatMap(({ keep, file }) => (keep ? [] : [file])),
      [auto(4), auto(5)],
    );
    const { removed } = await prune({ ...onPlatform(deps), plan }, context);
    assert.deepEqual(
      removed.map(({ file }) => file),
      [auto(5), auto(4)],
    );
    assert.deepEqual(names(), stay);
  });

  it('are kept if the record of their pins cannot be read', async () => {
    for (const day of [5, 4, 3]) add(auto(day));
    const unreadable = { read: () => Promise.reject(new Error('unreadable')) };
    Object.defineProperty(deps.backupFolder.records, 'platformBackups', { value: unreadable });
    await assert.rejects(prune(onPlatform(deps), context), /unreadable/);
    assert.equal(listed.length, 3);
  });

  it('are kept if the newest one failed, or if the platform refuses to delete them', async () => {
    add(auto(5));
    add(auto(1), 'failed');
    assert.deepEqual((await prune(onPlatform(deps), context)).removed, []);
    listed.length = 0;
    for (const day of [5, 4, 3]) add(auto(day));
    add(auto(1), 'failed');
    const plan = await planPrune(onPlatform(deps), context);
    assert.equal(plan.stopped?.code, 'newestDamaged');
    assert.deepEqual((await prune(onPlatform(deps), context)).removed, []);
    // The platform refuses the deletion by the time it is requested.
    listed.pop();
    const { definition } = deps;
    const withCapabilities = (more: Partial<Capabilities>): ClusterDependencies => ({
      ...deps,
      definition: { ...definition, capabilities: { ...definition.capabilities, ...more } },
    });
    const items = [{ severity: 'blocker' as const, code: 'x', title: 'It is in use' }];
    const inUse = () => Promise.resolve({ backup: listed[0] as HostedBackup, items });
    const refusing = withCapabilities({
      hosted: { ...hosted, remove: { ...deletion, plan: inUse } },
    });
    await assertFails(prune(onPlatform(refusing), context), 'core.notRemovable', /in use/);
    // The policy does not apply if the platform can't delete backups.
    const other = withCapabilities({ hosted: withoutDeletion });
    const kept = await planPrune(onPlatform(other), context);
    assert.ok(kept.items.every(({ keep }) => keep));
    assert.deepEqual((await prune(onPlatform(other), context)).removed, []);
    assert.equal(listed.length, 3);
  });
});
