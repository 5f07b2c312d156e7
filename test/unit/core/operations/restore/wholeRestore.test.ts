import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setImmediate as turn, setTimeout as pause } from 'node:timers/promises';
import { coreErrors } from '../../../../../src/core/errors';
import { planRestore } from '../../../../../src/core/operations/restore/planRestore';
import { restore } from '../../../../../src/core/operations/restore/restore';
import type { RestoreOptions } from '../../../../../src/core/operations/restore/preparedRestore';
import type { StoredSource } from '../../../../../src/core/operations/storedSource';
import type { PlanLine, RestorePlan } from '../../../../../src/core/model/plan';
import type {
  SystemDefinition,
  WholeAdapter,
  WholeRestorePlan,
  WholeRestoreRequest,
  ClusterDependencies,
} from '../../../../../src/core/ports';
import { consul } from '../../../../../src/systems/consul/definition';
import { swarm } from '../../../../../src/systems/docker/swarmDefinition';
import { createEncryptor } from '../../../../../src/openpgp/encryptor';
import { openBackupFolder } from '../../../../../src/backupFolder/backupFolder';
import { coreContext, assertFails, lettersFormat, lettersSystem } from '../../mocks';

const context = coreContext();

/** A mock cluster whose whole content is one text. */
class WholeCluster implements WholeAdapter {
  content = 'now end';
  plan: WholeRestorePlan = { items: [] };
  /** The calls, in order. */
  readonly calls: string[] = [];
  readonly requests: WholeRestoreRequest[] = [];
  taken = '';

  status = () => Promise.reject(new Error('Not asked here.'));
  inventory = () => Promise.resolve({ counts: { Letter: 7 } });
  close = () => Promise.resolve();
  backup: WholeAdapter['backup'] = () => {
    this.calls.push('backup');
    return Promise.resolve({ stream: Readable.from([Buffer.from(this.content)]), notes: [] });
  };
  planRestore: WholeAdapter['planRestore'] = (request) => {
    this.calls.push('plan');
    this.requests.push(request);
    return Promise.resolve(this.plan);
  };
  restore: WholeAdapter['restore'] = async ({ stream, ...request }) => {
    this.calls.push('restore');
    this.requests.push(request);
    this.taken = Buffer.concat((await stream.toArray()) as Buffer[]).toString();
  };
  checkRestored: WholeAdapter['checkRestored'] = (request, secrets) => {
    this.calls.push(`check ${Object.keys(secrets).join()}`);
    this.requests.push(request);
    const found = this.taken.length;
    return Promise.resolve([{ name: 'Letter', expected: request.content.totalSize, found }]);
  };
}

const told: PlanLine = { severity: 'info', code: 'letters.gap', title: 'There is a gap' };
const warned: PlanLine = { ...told, severity: 'warning' };

describe('a restore of a whole cluster', () => {
  let folder: string;
  let cluster: WholeCluster;
  let deps: ClusterDependencies;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cluster-backup-whole-'));
    cluster = new WholeCluster();
    deps = {
      name: 'prod',
      definition: lettersSystem(),
      adapter: cluster,
      backupFolder: openBackupFolder({ folder, clock: context.clock, log: context.log }),
      format: lettersFormat,
      encryptor: createEncryptor(),
      encryption: { kind: 'none' },
      decryption: {},
    };
  });
  afterEach(() => rm(folder, { recursive: true, force: true }));

  /** A source that returns the next text each time it is opened, and then repeats the last. */
  const source = (...texts: string[]): StoredSource & { opened: number } => ({
    name: 'some.letters',
    size: texts[0]?.length ?? 0,
    opened: 0,
    open() {
      const text = texts[Math.min(this.opened++, texts.length - 1)] ?? '';
      return Promise.resolve(Readable.from([Buffer.from(text)]));
    },
  });
  const plan = (from: StoredSource = source('then end'), safetyBackup = true) =>
    planRestore(from, deps, { safetyBackup }, context);
  const run = (made: RestorePlan, more: Partial<RestoreOptions> = {}, from = source('then end')) =>
    restore(from, deps, { plan: made, ...more }, context);
  const kept = async () => (await deps.backupFolder.list('prod')).map(({ manifest }) => manifest);

  it('has the time that lists show for the backup, unless its content is older', async () => {
    await run(await plan());
    const [backup] = await deps.backupFolder.list('prod');
    assert.ok(backup);
    const { manifest } = backup;
    const plannedTime = async (time: string) => {
      const checker: typeof lettersFormat.checker = (...given) => {
        const plain = lettersFormat.checker(...given);
        return {
          ...plain,
          finish: async () => ({ ...(await plain.finish()), identity: { time } }),
        };
      };
      deps = { ...deps, format: { ...lettersFormat, checker } };
      return (await plan({ ...source('now end'), backup })).contentTime;
    };
    const shifted = (by: number) => new Date(Date.parse(manifest.created) + by).toISOString();
    assert.equal(await plannedTime(shifted(11_000)), manifest.created);
    assert.equal(await plannedTime(shifted(-3_600_000)), shifted(-3_600_000));
  });

  describe('what it needs besides the backup', () => {
    const need = { code: 'letters.pen', title: 'The pen "red"', detail: 'Bring it.' };
    const needy = async () => {
      const backup = cluster.backup;
      cluster.backup = async (...given) => ({ ...(await backup(...given)), needs: [need] });
      await run(await plan());
      const [manifest] = await kept();
      assert.deepEqual(manifest?.needs, [need]);
      return { ...source('then end'), manifest };
    };

    it('is stored with a backup, and is a warning in its plan', async () => {
      const { items } = await plan(await needy());
      const title = 'A restore also needs the pen "red"';
      assert.deepEqual(items, [{ ...need, severity: 'warning', title }]);
    });

    it('is no warning if the cluster type has checked the target', async () => {
      const from = await needy();
      cluster.plan = { items: [{ ...told, code: need.code }] };
      assert.deepEqual((await plan(from)).items, cluster.plan.items);
    });
  });

  it('refuses patches, which its cluster type would ignore', async () => {
    const choices = { patch: { file: 'patches.yaml' } };
    const planning = planRestore(
      source('old end'),
      deps,
      { safetyBackup: false, choices },
      context,
    );
    await assert.rejects(planning, /can't apply patches/);
    assert.deepEqual(cluster.calls, []);
  });

  it('makes a safety backup, then restores, then checks the result', async () => {
    const made = await plan();
    const result = await run(made, { checkSecrets: { token: 'old' } });
    assert.deepEqual(cluster.calls, ['plan', 'plan', 'backup', 'restore', 'check token']);
    assert.equal(cluster.taken, 'then end');
    assert.deepEqual(result.checks, [{ name: 'Letter', expected: 8, found: 8 }]);
    const [safety, ...more] = await kept();
    assert.deepEqual(more, []);
    assert.equal(safety?.id, result.safetyBackup);
    assert.equal(safety?.origin.kind, 'safety');
  });

  describe('whose safety backup is refused in the default mode', () => {
    /** Gives the cluster the modes of this type, and returns the modes in which backups are requested. */
    function refuseDefaultMode({ capabilities: { modes } }: SystemDefinition): string[] {
      const requested: string[] = [];
      const { backup } = cluster;
      deps.definition = lettersSystem({ modes });
      cluster.backup = (request, run) => {
        requested.push(request.mode);
        return request.mode === modes[0]?.id
          ? Promise.reject(coreErrors.notRestorable({ message: 'Refused.' }))
          : backup(request, run);
      };
      return requested;
    }

    it('fails on a swarm, instead of pausing containers in another mode', async () => {
      const requested = refuseDefaultMode(swarm);
      await assert.rejects(run(await plan()), /Refused\./);
      assert.deepEqual(requested, ['live']);
      assert.ok(!cluster.calls.includes('restore'));
    });

    it('continues on Consul with a stale safety backup', async () => {
      const requested = refuseDefaultMode(consul);
      await run(await plan());
      assert.deepEqual(requested, ['consistent', 'stale']);
      assert.equal((await kept())[0]?.mode, 'stale');
    });
  });

  it('takes the titles of counts and the secret for the check from the cluster type', async () => {
    const asksForSecret = { field: 'password', reason: 'The passwords are replaced' };
    deps.definition = { ...lettersSystem(), countTitles: { Letter: 'Letters' } };
    cluster.plan = { items: [], asksForSecret };
    const made = await plan();
    assert.deepEqual(made.comparison, [{ name: 'Letter', title: 'Letters', now: 7, after: 8 }]);
    assert.deepEqual(made.asksForSecret, asksForSecret);
  });

  it('makes no safety backup if none is wanted', async () => {
    const made = await plan(source('then end'), false);
    assert.equal(made.safetyBackup, false);
    assert.equal((await run(made)).safetyBackup, undefined);
    assert.ok(!cluster.calls.includes('backup'));
    assert.deepEqual(await kept(), []);
  });

  it('replaces nothing if the safety backup is not possible, and says why', async () => {
    cluster.plan = { items: [], noSafetyBackup: 'It is broken.' };
    const made = await plan();
    assert.equal(made.possible, false);
    assert.match(made.items.at(-1)?.detail ?? '', /^It is broken\. .*--no-safety-backup/);
    await assert.rejects(run(made), { code: 'core.notRestorable' });
    assert.deepEqual(cluster.calls, ['plan']);
  });

  it('makes no safety backup if there is nothing to save, and says why', async () => {
    const noSafetyBackup = 'Nothing is there yet.';
    cluster.plan = { items: [], noSafetyBackup, needsNoSafetyBackup: true };
    const made = await plan();
    assert.equal(made.safetyBackup, false);
    assert.equal(made.noSafetyBackup, 'Nothing is there yet.');
    await run(made);
    assert.deepEqual(cluster.calls, ['plan', 'plan', 'restore', 'check ']);
    assert.deepEqual(await kept(), []);
  });

  it('passes choices and secret values to the plan, the restore and the check', async () => {
    const choices = { answers: { a: 'b' }, accept: ['letters.gap'] };
    const payloads = { 'secret/x': 'eA==' };
    const options = { safetyBackup: false, choices, payloads };
    const made = await planRestore(source('then end'), deps, options, context);
    assert.deepEqual(made.choices, choices);
    assert.ok(!JSON.stringify(made).includes('eA=='));
    await run(made, { payloads });
    assert.equal(cluster.requests.length, 4);
    for (const request of cluster.requests) {
      assert.deepEqual(request.choices, choices);
      assert.deepEqual(request.payloads, payloads);
      assert.equal(request.content.identity.id, 'then end');
    }
  });

  it('reports an unresponsive cluster without first reading all of a large backup', async () => {
    const piece = Buffer.alloc(1000, 'a');
    let read = 0;
    const long: StoredSource = {
      name: 'long.letters',
      size: 1e12,
      open: () =>
        Promise.resolve(
          Readable.from(
            (async function* () {
              for (; read < 1e12; read += piece.length) {
                await turn();
                yield piece;
              }
            })(),
          ),
        ),
    };
    cluster.inventory = async () => {
      while (read < 50_000) await turn();
      throw new Error('It does not answer.');
    };
    await assert.rejects(plan(long), /It does not answer/);
    // Reads that were already requested may finish, but no new ones start.
    await pause(10);
    const before = read;
    await pause(10);
    assert.equal(read, before);
  });

  const refusals: [what: string, before: PlanLine[], now: PlanLine[]][] = [
    ['a warning that was not in the plan', [], [warned]],
    ['a line that was none of worry and became a warning', [told], [warned]],
    ['a second warning of the same code', [warned], [warned, { ...warned, title: 'Two gaps' }]],
  ];
  for (const [what, before, now] of refusals) {
    it(`refuses ${what}: nothing is sent`, async () => {
      cluster.plan = { items: before };
      const made = await plan();
      cluster.plan = { items: now };
      await assertFails(
        run(made),
        'core.planChanged',
        /(There is a gap|Two gaps)\. Nothing was changed/,
      );
      assert.deepEqual(cluster.calls, ['plan', 'plan']);
      assert.deepEqual(await kept(), []);
      // The lock is free again.
      await (await deps.backupFolder.lock('prod', 'test')).release();
    });
  }

  it('continues if a warning is gone or a new note appeared', async () => {
    cluster.plan = { items: [warned] };
    const made = await plan();
    cluster.plan = { items: [{ ...told, title: 'Another' }] };
    await run(made);
    assert.equal(cluster.taken, 'then end');
  });

  it('refuses if a blocker appeared after the plan', async () => {
    const made = await plan();
    cluster.plan = { items: [{ severity: 'blocker', code: 'letters.gone', title: 'It is gone' }] };
    await assertFails(run(made), 'core.notRestorable', /It is gone/);
    assert.deepEqual(cluster.calls, ['plan', 'plan']);
  });

  it('verifies the backup again before it removes anything from the cluster', async () => {
    cluster.plan = { items: [], removesFirst: true };
    const made = await plan();
    const from = source('then end');
    await run(made, {}, from);
    assert.equal(from.opened, 2);
    assert.equal(cluster.taken, 'then end');
    cluster.plan = { items: [] };
    const once = source('then end');
    await run(await plan(), {}, once);
    assert.equal(once.opened, 1);
  });

  it('shows only the blockers of the cluster type for a damaged backup', async () => {
    const blocked: PlanLine = { severity: 'blocker', code: 'letters.full', title: 'No room' };
    cluster.plan = { items: [told, warned, blocked] };
    const { items } = await plan(source('then is cut off'));
    assert.deepEqual(
      items.map(({ title }) => title),
      ['The backup is damaged', 'No room'],
    );
  });

  it('removes nothing if the backup was changed or damaged after the plan', async () => {
    cluster.plan = { items: [], removesFirst: true };
    const made = await plan();
    for (const text of ['else end', 'then is cut off']) {
      await assertFails(run(made, {}, source(text)), 'core.planChanged', /Nothing was changed/);
    }
    assert.ok(!cluster.calls.includes('restore'));
  });

  it('never finishes sending a backup that differs from the planned one', async () => {
    const made = await plan();
    await assertFails(run(made, {}, source('else end')), 'core.planChanged', /has changed since/);
    assert.equal(cluster.taken, '');
    cluster.plan = { items: [], removesFirst: true };
    // The backup is intact when verified again, but changes before it is sent.
    const late = source('then end', 'else end');
    await assertFails(run(made, {}, late), 'core.planChanged', /the restore was stopped/);
    assert.equal(cluster.taken, '');
  });

  it('refuses the plan of another cluster', async () => {
    const made = { ...(await plan()), cluster: 'stage' };
    await assertFails(run(made), 'core.planChanged', /for cluster "stage"/);
    assert.deepEqual(cluster.calls, ['plan']);
  });
});
