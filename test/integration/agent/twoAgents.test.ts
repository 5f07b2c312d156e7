import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import { policyKey } from '../../../src/core/policy/effectivePolicy';
import { backupFolderOptions } from '../../../src/runtime/storage/backupFolderOptions';
import { backupDueOf } from '../../../src/core/schedule/backupDue';
import { sharedConsul } from '../../programs/consul/shared';
import type { RunningConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { waitFor } from '../../programs/wait';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { type FaultProxy, startFaultProxy } from '../../support/faultProxy';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { silentLog } from '../operations/support';
import { AgentProcess } from './support/agentProcess';
import { BackupFolderObserver } from './support/backupFolderObserver';

/** How long both agents run. */
const DURATION_MS = 60_000;
const TIMEOUT_MS = 60_000;
const SCHEDULES = [
  { seconds: 3, count: 8 },
  { seconds: 15, count: 4 },
];
const POLICY = {
  schedules: SCHEDULES.map(({ seconds, count }) => ({ interval: `${seconds}s`, count })),
  jitter: '1s',
  verify: { every: '30s' },
};

const journal = z.object({
  activities: z.array(
    z.object({
      kind: z.string(),
      by: z.string(),
      state: z.string(),
      started: z.string(),
      finished: z.string().optional(),
      subject: z.string().optional(),
      error: z.object({ code: z.string(), message: z.string() }).optional(),
    }),
  ),
});

describe('Two agents on one backup folder', function () {
  this.timeout(DURATION_MS + 5 * TIMEOUT_MS);
  let consul: RunningConsul;
  let proxy: FaultProxy;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  /** Two machines with a shared backup folder and separate activity logs. */
  let workspaces: [CliWorkspace, CliWorkspace];
  const agents: AgentProcess[] = [];
  let observed: BackupFolderObserver | undefined;
  const lines: [string[], string[]] = [[], []];

  before(async () => {
    consul = await sharedConsul();
    proxy = await startFaultProxy(consul.address);
    folder = await temporaryFolder('two-agents');
    const homes = ['one', 'other'].map((name) => ({
      CLUSTER_BACKUP_HOME: join(folder.path, name),
    }));
    workspaces = [
      new CliWorkspace(join(folder.path, 'place'), homes[0]),
      new CliWorkspace(join(folder.path, 'place'), homes[1]),
    ];
    await workspaces[0].configure({
      prod: { system: 'consul', address: proxy.address, policy: POLICY },
    });
  });
  after(async () => {
    await observed?.stop();
    await Promise.all(agents.map((agent) => agent.child.stop('SIGKILL')));
    await proxy.close();
    await folder.remove();
  });

  const activitiesOf = async (at: CliWorkspace) =>
    journal
      .parse(await at.json(['manage', 'activities', '--limit', '500']))
      .activities.filter(({ by }) => by.endsWith('(agent)'));

  it('make one backup per scheduled time, and one continues when the other is killed', async () => {
    const backupFolder = openBackupFolder(
      backupFolderOptions(workspaces[0].backupFolder, silentLog),
    );
    const observer = (observed = new BackupFolderObserver(backupFolder, 'prod', SCHEDULES));
    const [one, other] = await Promise.all(
      workspaces.map((at, index) => AgentProcess.start(at, {}, lines[index])),
    );
    assert.ok(one && other);
    agents.push(one, other);
    observer.start();
    const began = Date.now();
    await delay(DURATION_MS);

    const both = await Promise.all([one.metrics(), other.metrics()]);
    const runs = both.map((metrics) =>
      Number(metrics.get('cluster_backup_runs_total{cluster="prod",result="done"}')),
    );
    assert.ok(Math.max(...runs) > 0, 'backups are made');
    const failed = both.map((metrics) =>
      Number(metrics.get('cluster_backup_runs_total{cluster="prod",result="failed"}')),
    );
    assert.deepEqual(failed, [0, 0], 'that the other was quicker is no failure');
    const planned = Math.floor((Date.now() - began) / 3000);
    const made = observer.scheduled();
    assert.ok(made.length >= planned / 2, `${made.length} of ${planned}`);

    // Kills the agent that has the lock in the middle of a backup.
    const isSnapshot = (method: string, path: string) =>
      method === 'GET' && path.startsWith('/v1/snapshot');
    const asked = () =>
      proxy.requests.filter(({ method, path }) => isSnapshot(method, path)).length;
    const before = asked();
    proxy.inject({ kind: 'stall', after: 500 }, { when: isSnapshot });
    const lock = join(workspaces[0].backupFolder, 'prod', '.lock.json');
    const holder = await waitFor(
      'one of them to hold the lock in the middle of a backup',
      async () => {
        // A backup that had already started is not delayed, and would finish before the kill.
        if (asked() === before) return undefined;
        const writing = (await workspaces[0].backupFolderFiles()).some((name) =>
          name.includes('.partial'),
        );
        const { pid, purpose } = holderShape.parse(JSON.parse(await readFile(lock, 'utf8')));
        const agent = [one, other].find((each) => each.pid === pid);
        return writing && /backup/i.test(purpose) ? agent : undefined;
      },
      { timeoutMs: TIMEOUT_MS, everyMs: 20 },
    );
    const killed = Date.now();
    await holder.kill();
    proxy.inject(undefined);
    const living = holder === one ? other : one;
    await waitFor(
      'the other one to go on',
      () => observer.scheduled().some(({ created }) => created > killed) || undefined,
      { timeoutMs: TIMEOUT_MS },
    );
    // Twice the time after which a lock without a heartbeat expires, to allow for a busy machine.
    const first = observer.scheduled().find(({ created }) => created > killed);
    assert.ok(
      first && first.created - killed < 30_000,
      `after ${(first?.created ?? 0) - killed} ms`,
    );
    assert.equal(await living.isHealthy(), true);
    await living.stop();
    await observer.stop();

    assert.deepEqual(observer.violations, []);
    const key = policyKey({ backupFolder: workspaces[0].backupFolder, name: 'prod' });
    const times = observer.scheduled().map(({ created }) => created);
    const moments = times.map((time) =>
      Number(backupDueOf(POLICY, key, [], new Date(time))?.since),
    );
    assert.equal(new Set(moments).size, moments.length, 'a moment has two backups');

    // No backup was verified by both at once, or twice within the policy's interval.
    const each = await waitFor(
      'the journal to know that the killed one runs no more',
      async () => {
        const told = await Promise.all(workspaces.map(activitiesOf));
        return told.flat().some(({ state }) => state === 'running') ? undefined : told;
      },
      { timeoutMs: TIMEOUT_MS, everyMs: 1000 },
    );
    const all = each.flat();
    const checks = all.filter(({ kind, state }) => kind === 'verify' && state === 'done');
    assert.ok(checks.length > 0, 'backups are checked');
    for (const subject of new Set(checks.map((check) => check.subject))) {
      const of = checks.filter((check) => check.subject === subject);
      const begun = of.map(({ started }) => Date.parse(started)).sort((a, b) => a - b);
      const close = begun.filter((time, index) => time - (begun[index - 1] ?? 0) < 20_000);
      assert.deepEqual(close, [], `${subject} was checked twice`);
    }
    const [ofKilled = [], ofLiving = []] = (holder === one ? each : [...each].reverse()).map(
      (its) =>
        its
          .filter(({ state }) => !['done', 'cancelled'].includes(state))
          .map(({ kind, state, error }) =>
            state === 'interrupted'
              ? `${kind} ${state}`
              : `${kind} ${state}: ${error?.message} [${error?.code}]`,
          ),
    );
    assert.deepEqual(ofLiving, [], 'nothing but the killed one ended otherwise');
    // A verification runs in parallel with a backup, so it may have been interrupted too.
    assert.deepEqual(
      ofKilled.filter((end) => end !== 'verify interrupted'),
      ['backup interrupted'],
    );
    assert.ok(ofKilled.length <= 2, ofKilled.join(', '));
    assert.deepEqual(
      (await workspaces[0].backupFolderFiles()).filter((name) => name.includes('.partial')),
      [],
    );
    console.log(
      `      ${times.length} backups, ${runs.join(' and ')} of them side by side; ${checks.length} checks; ` +
        `the other went on ${(first.created - killed) / 1000} s after the kill`,
    );
  });
});

const holderShape = z.object({ pid: z.number(), purpose: z.string() });
