import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import { policyKey } from '../../../src/core/policy/effectivePolicy';
import { backupFolderOptions } from '../../../src/runtime/storage/backupFolderOptions';
import { toPolicyBackup } from '../../../src/core/backups/policyBackup';
import { decideRetention } from '../../../src/core/retention/decide';
import { backupDueOf } from '../../../src/core/schedule/backupDue';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { waitFor } from '../../programs/wait';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { type FaultProxy, startFaultProxy } from '../../support/faultProxy';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { silentLog } from '../operations/support';
import { AgentProcess } from './support/agentProcess';
import { BackupFolderObserver } from './support/backupFolderObserver';

/** The agent's total run time. Shorten it only while working on this test. */
const SECONDS = Number(process.env.CLUSTER_BACKUP_TEST_AGENT_SECONDS ?? 300);
/** Timeout for any step on a busy machine. */
const TIMEOUT_MS = 60_000;
/** Time after an outage for the agent to start, clean up or retry. */
const RECOVERY_MS = 30_000;

const TOKEN = '8d1f0e7c-6b5a-4f93-8e2d-1c0b9a8f7e6d';
const PASSPHRASE = 'seven quiet herons over the weir';
const SCHEDULES = [
  { seconds: 5, count: 6 },
  { seconds: 20, count: 4 },
  { seconds: 60, count: 3 },
];
const POLICY = {
  schedules: SCHEDULES.map(({ seconds, count }) => ({ interval: `${seconds}s`, count })),
  manualCount: 1,
  jitter: '1s',
  verify: { every: '1m' },
};

const activitiesShape = z.object({
  activities: z.array(
    z.object({
      kind: z.string(),
      by: z.string(),
      started: z.string(),
      state: z.string(),
      backupId: z.string().optional(),
    }),
  ),
});

interface Outage {
  from: number;
  to: number;
  why: string;
}

describe('The real agent', function () {
  this.timeout((SECONDS + 300) * 1000);
  let consul: RunningConsul;
  let proxy: FaultProxy;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let env: Record<string, string>;
  let agent: AgentProcess | undefined;
  const lines: string[] = [];
  const ended = new AbortController();
  let observer: BackupFolderObserver | undefined;

  before(async () => {
    consul = await startConsul({ acl: { masterToken: TOKEN } });
    proxy = await startFaultProxy(consul.address);
    folder = await temporaryFolder('real-agent');
    at = new CliWorkspace(join(folder.path, 'place'));
    await at.configure({
      prod: {
        system: 'consul',
        address: proxy.address,
        token: { secret: 'consul' },
        encryption: { passphrase: { secret: 'backups' } },
        policy: POLICY,
      },
    });
    const tokenFile = join(folder.path, 'token');
    await writeFile(tokenFile, `${TOKEN}\n`, { mode: 0o600 });
    env = {
      CLUSTER_BACKUP_SECRET_CONSUL_FILE: tokenFile,
      CLUSTER_BACKUP_SECRET_BACKUPS: PASSPHRASE,
    };
  });
  after(async () => {
    ended.abort();
    await observer?.stop();
    await agent?.child.stop('SIGKILL');
    await proxy.close();
    await consul.stop();
    await folder.remove();
  });

  it(`follows the policy for ${SECONDS} seconds despite kills, pauses and a cluster outage`, async () => {
    const began = Date.now();
    const until = (part: number) => delay(Math.max(0, began + part * SECONDS * 1000 - Date.now()));
    const outages: Outage[] = [];
    const backupFolder = openBackupFolder(backupFolderOptions(at.backupFolder, silentLog));
    const observed = new BackupFolderObserver(backupFolder, 'prod', SCHEDULES);
    observer = observed;

    const start = async () => (agent = await AgentProcess.start(at, env, lines));
    const out = async (why: string, during: () => Promise<void>) => {
      const from = Date.now();
      await during();
      outages.push({ from, to: Date.now(), why });
    };
    const restarted = (why: string) =>
      out(why, async () => {
        await agent?.kill();
        await delay(Math.random() * 4000);
        await start();
      });
    const killedInTheMiddle = () =>
      out('killed in the middle of a backup', async () => {
        proxy.inject(
          { kind: 'stall', after: 500 },
          { when: (method, path) => method === 'GET' && path.startsWith('/v1/snapshot') },
        );
        await waitFor(
          'a partial file',
          async () =>
            (await at.backupFolderFiles()).some((n) => n.includes('.partial')) || undefined,
          { timeoutMs: TIMEOUT_MS },
        );
        await agent?.kill();
        proxy.inject(undefined);
        await start();
      });

    await start();
    observed.start();
    const writing = writeKeys(consul, ended.signal);
    const watching = watchMetrics(() => agent, ended.signal);
    const inTheMiddle: number[] = [];

    await until(0.1);
    await backUpManually(at, env);
    await until(0.17 + Math.random() * 0.02);
    await restarted('killed');
    await until(0.28);
    inTheMiddle.push(Date.now());
    await killedInTheMiddle();
    await until(0.4);
    await out('asleep', async () => {
      agent?.signal('SIGSTOP');
      await delay(SECONDS * 100);
      agent?.signal('SIGCONT');
    });
    await until(0.58);
    await backUpManually(at, env);
    await out('without Consul', async () => {
      await consul.stopServer(0);
      await delay(SECONDS * 67);
      await consul.startServer(0);
      await consul.waitForLeader(TIMEOUT_MS);
    });
    await until(0.74);
    inTheMiddle.push(Date.now());
    await killedInTheMiddle();
    await until(0.82 + Math.random() * 0.02);
    await restarted('killed');
    await until(1);

    // Waits until the agent has caught up, with nothing left to verify or prune.
    await waitFor(
      'nothing to be pruned or checked',
      async () => {
        const backups = (await observed.poll()).map(toPolicyBackup);
        const { decisions } = decideRetention(POLICY, backups, new Date());
        const metrics = await agent?.metrics();
        const overdue = metrics?.get('cluster_backup_checks_overdue{cluster="prod"}');
        const counted = metrics?.get('cluster_backup_backups{cluster="prod"}');
        const done = decisions.every(({ keep }) => keep);
        return (done && overdue === 0 && counted === backups.length) || undefined;
      },
      { timeoutMs: 2 * TIMEOUT_MS, everyMs: 50 },
    );
    await agent?.stop();
    const finish = Date.now();
    ended.abort();
    await writing;
    const { samples, memory } = await watching;
    await observed.stop();
    assert.match(lines.at(-1) ?? '', /The agent has stopped/, lines.slice(-5).join('\n'));

    // Compares the backup folder with the product's decision and with the reference model.
    const there = await backupFolder.list('prod');
    assert.deepEqual(observed.violations, []);
    const { decisions } = decideRetention(POLICY, there.map(toPolicyBackup), new Date());
    const going = decisions.filter(({ keep }) => !keep).length;
    // If a backup was made during shutdown, pruning is left to the next agent.
    assert.ok(going <= 1, `${going} should have gone`);
    const scheduled = there.filter(({ manifest }) => manifest.origin.kind === 'schedule');
    const ids = scheduled.map(({ manifest }) => manifest.id);
    const held = observed.held();
    assert.deepEqual(
      [...held].filter((id) => !ids.includes(id)),
      [],
      'held and not there',
    );
    assert.ok(ids.length - held.size <= 1, `${ids.length} are there, ${held.size} are held`);
    const manual = there.filter(({ manifest }) => manifest.origin.kind === 'manual');
    assert.deepEqual(
      manual.map(({ manifest }) => manifest.label),
      ['by-hand-2'],
      'of two made by hand the newer one is kept',
    );

    // Each scheduled time has one backup, except during outages of the agent or the cluster.
    const made = observed.scheduled();
    const key = policyKey({ backupFolder: at.backupFolder, name: 'prod' });
    const moments = made.map(
      ({ created }) => backupDueOf(POLICY, key, [], new Date(created))?.since,
    );
    assert.equal(new Set(moments.map(Number)).size, made.length, 'a moment has two backups');
    const gaps = gapsOf([...made.map(({ created }) => created), finish], began);
    const unexplained = gaps.filter(
      ({ from, to }) => !outages.some((out) => from < out.to + RECOVERY_MS && to > out.from),
    );
    assert.deepEqual(unexplained.map(timesOf), [], 'a gap for no reason');
    const away = outages.reduce((sum, { from, to }) => sum + to - from, 0);
    const least = (finish - began - away) / 5000 / 2;
    assert.ok(made.length >= least, `${made.length} backups, of ${least} at the very least`);

    // All backups decrypt and are intact. The agent itself verified most of them.
    for (const { manifest } of there) {
      assert.notEqual(manifest.verification?.result, 'damaged', manifest.id);
      const verified = await at.run(['verify', manifest.id], env);
      assert.equal(verified.code, 0, verified.err);
    }

    const { activities } = activitiesShape.parse(
      await at.json(['manage', 'activities', '--limit', '500'], env),
    );
    const byAgent = activities.filter(({ by }) => by.endsWith('(agent)'));
    const backups = byAgent.filter(({ kind }) => kind === 'backup');
    const interrupted = byAgent.filter(({ state }) => state === 'interrupted');
    for (const time of inTheMiddle) {
      assert.ok(
        interrupted.some(
          ({ kind, started }) => kind === 'backup' && Date.parse(started) > time - TIMEOUT_MS,
        ),
        'a backup that was cut off says so',
      );
    }
    assert.ok(interrupted.length <= outages.length, 'cut off without a reason');
    assert.deepEqual(
      byAgent.filter(({ state }) => state === 'running'),
      [],
    );
    assert.ok(
      backups.some(({ state }) => state === 'failed'),
      'without Consul a run fails, and is told',
    );
    const done = backups.filter(({ state }) => state === 'done').map(({ backupId }) => backupId);
    const untold = made.filter(({ id }) => !done.includes(id));
    // The agent may have been killed after finishing a backup but before logging it.
    assert.ok(untold.length <= outages.length, `${untold.length} were made and not told`);
    assert.ok(byAgent.some(({ kind, state }) => kind === 'verify' && state === 'done'));
    assert.ok(byAgent.some(({ kind, state }) => kind === 'prune' && state === 'done'));

    // No partial files and no secrets are left.
    const known = new Set(there.map(({ path }) => path.slice(path.lastIndexOf('/') + 1)));
    const odd = (await at.backupFolderFiles()).filter(
      (name) => !known.has(name) && !/\.json$|^vault\.|^README/.test(name),
    );
    assert.deepEqual(odd, []);
    assert.deepEqual(await filesWith(at.folder, [TOKEN, PASSPHRASE]), []);
    assert.deepEqual(
      lines.filter((line) => line.includes(TOKEN) || line.includes(PASSPHRASE)),
      [],
    );

    assert.ok(samples >= SECONDS / 10, `metrics were read ${samples} times only`);
    const megabytes = memory.map((bytes) => Math.round(bytes / 1e6));
    console.log(
      `      ${made.length} backups by schedules, ${there.length} kept; ${byAgent.length} activities, ` +
        `${interrupted.length} cut off; metrics read ${samples} times; ` +
        `memory at most ${Math.max(...megabytes)} MB, at the end ${megabytes.at(-1)} MB`,
    );
    assert.ok(Math.max(...memory) < 400e6, `memory: ${megabytes.join(' ')} MB`);
  });
});

/** Changes the cluster continuously. Writes that fail during an outage are ignored. */
async function writeKeys(consul: RunningConsul, signal: AbortSignal): Promise<void> {
  for (let index = 0; !signal.aborted; index++) {
    const body = `value ${index} `.repeat(20);
    await consul.request('PUT', `/v1/kv/agent/${index % 500}`, { body }).catch(() => undefined);
    await delay(200, undefined, { signal }).catch(() => undefined);
  }
}

/** Samples the agent's metrics while it is running, and checks that they are plausible. */
async function watchMetrics(agent: () => AgentProcess | undefined, signal: AbortSignal) {
  const memory: number[] = [];
  let samples = 0;
  let last: { pid: number; runs: number } | undefined;
  while (!signal.aborted) {
    const asked = agent();
    const metrics = await asked?.metrics().catch(() => undefined);
    if (asked !== undefined && metrics !== undefined && metrics.size > 0) {
      samples++;
      for (const [name, value] of metrics) assert.ok(Number.isFinite(value), name);
      const of = (name: string) => metrics.get(`cluster_backup_${name}{cluster="prod"}`);
      const backups = of('backups');
      if (backups !== undefined) {
        // All that the policy keeps, plus a new one and one that is being replaced.
        assert.ok(backups <= 6 + 4 + 3 + 2 + 3, `${backups} backups`);
        assert.equal(of('damaged_backups'), 0);
        assert.ok((of('last_success_timestamp_seconds') ?? 0) * 1000 <= Date.now());
      }
      const runs = metrics.get('cluster_backup_runs_total{cluster="prod",result="done"}') ?? 0;
      if (last?.pid === asked.pid) assert.ok(runs >= last.runs, 'a counter went back');
      last = { pid: asked.pid, runs };
      const bytes = await asked.memory();
      if (bytes !== undefined) memory.push(bytes);
    }
    await delay(500, undefined, { signal }).catch(() => undefined);
  }
  return { samples, memory };
}

let handmade = 0;

/** Makes a manual backup, which waits while the agent has the lock. */
async function backUpManually(at: CliWorkspace, env: Record<string, string>): Promise<void> {
  const label = `by-hand-${++handmade}`;
  await at.json(['backup', 'prod', '--label', label], env);
}

/** Finds gaps between backups that a busy machine can't explain: more than four intervals. */
function gapsOf(times: readonly number[], began: number): { from: number; to: number }[] {
  return times.flatMap((to, index) => {
    const from = times[index - 1] ?? began;
    return to - from > 20_000 ? [{ from, to }] : [];
  });
}

function timesOf({ from, to }: { from: number; to: number }): string {
  return `${new Date(from).toISOString()} to ${new Date(to).toISOString()}`;
}

async function filesWith(folder: string, texts: readonly string[]): Promise<string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const found: string[] = [];
  for (const entry of entries.filter((e) => e.isFile())) {
    const path = join(entry.parentPath, entry.name);
    const bytes = await readFile(path);
    if (texts.some((text) => bytes.includes(text))) found.push(path);
  }
  return found;
}
