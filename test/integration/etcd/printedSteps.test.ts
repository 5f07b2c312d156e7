import assert from 'node:assert/strict';
import { chmod, chown, copyFile, mkdir, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningEtcd, startEtcd } from '../../programs/etcd/server';
import { run } from '../../programs/processes';
import type { SiteBackup } from '../../support/clusterSite';
import { planRestore } from '../kubernetes/support/restoring';
import { EtcdSite } from './etcdSite';

describe('The printed steps for a full etcd with alarms and a learner', () => {
  const args = ['--quota-backend-bytes=600000'];
  let etcd: RunningEtcd;
  let site: EtcdSite;
  let backup: SiteBackup;
  let number = '';
  const shell = (lines: string[], path = '') =>
    run('sh', [], {
      cwd: etcd.homeOf(0),
      env: { PATH: path + etcd.env['PATH'] },
      input: [`number=${number}`, ...lines].join('\n'),
    });
  const restore = async (steps: string[]) => {
    const output = await shell(steps);
    number = /number=(\d+)/.exec(output)?.[1] ?? '';
    return output;
  };
  const plan = async () => {
    const { items } = await planRestore(site, backup);
    return {
      text: items.map(({ title, detail }) => `${title} ${detail}`).join(' '),
      steps: items.flatMap(({ commands = [] }) => commands),
      check: items.flatMap(({ checkCommands = [] }) => checkCommands),
    };
  };

  before(async () => {
    etcd = await startEtcd({ args });
    site = await EtcdSite.make({ ...etcd.fields, dataDir: 'data' });
    await etcd.etcdctl(['member', 'add', 'new', '--learner', '--peer-urls=http://127.0.0.1:1']);
    await assert.rejects(async () => {
      for (let at = 0; at < 100; at++) await etcd.etcdctl(['put', 'a'], 'x'.repeat(100_000));
    }, /space exceeded/);
    const body = JSON.stringify({ action: 'ACTIVATE', memberID: '1', alarm: 'CORRUPT' });
    const alarm = (text: string) =>
      fetch(`${etcd.addresses[0]}/v3/maintenance/alarm`, { method: 'POST', body: text });
    await alarm(body);
    backup = await site.backUp({ mode: 'stale' });
    await alarm(body.replace('ACTIVATE', 'DEACTIVATE'));
    await copyFile(backup.path, join(etcd.homeOf(0), 'snapshot.db'));
  });
  after(() => Promise.all([etcd.stop(), site.remove()]));

  it('follow a status that names the alarm', async () => {
    assert.match((await site.status()).warnings.join(), /NOSPACE.*alarm disarm/);
  });

  it('are rehearsed up to a write', async () => {
    const output = await site.run(['verify', backup.manifest.id, '--restore'], 0, etcd.env);
    for (const alarm of ['NOSPACE', 'CORRUPT'])
      assert.ok(output.includes(`alarm ${alarm}`), output);
  });

  it('stop while etcd runs, and then leave a cluster that accepts writes', async () => {
    const { text, steps, check } = await plan();
    assert.match(text, /contains an alarm.*Learners are left out: http:\/\/127.0.0.1:1\./);
    await assert.rejects(shell(steps), /Stop etcd/);
    await etcd.stopMembers();
    assert.match((await plan()).text, /Learners are left out/);
    await restore(steps);
    await assert.rejects(shell(check), /does not respond/);
    await etcd.start();
    assert.match(await shell(check), /^(Finished.*\n|compacted.*\n)*All members .* accepts writes/);
    assert.equal((await etcd.listing()).length, 1);
    await assert.rejects(etcd.etcdctl(['get', 'a', '--rev=1000']), /compacted/);
  });

  it('fail their check if etcd runs with other data', async () => {
    const first = number;
    await site.configure({ dataDir: 'other' });
    const { steps, check } = await plan();
    assert.match(await restore(steps), /No previous data in other/);
    await assert.rejects(shell(check), /Not running with the restored data: m0/);
    await site.configure({});
    number = first;
  });

  it('never let the revision go back, and use a number only once', async () => {
    await etcd.stopMembers();
    const steps = (await plan()).steps.slice(1);
    await assert.rejects(shell(steps), /already restored/);
    await assert.rejects(shell(['number=1000000000', ...steps]), /would go back/);
  });

  it('fail their check while the keys alone exceed the quota', async () => {
    args[0] = '--quota-backend-bytes=50000';
    await etcd.start();
    await assert.rejects(shell((await plan()).check), /raise --quota-backend-bytes/);
    await etcd.stopMembers();
  });

  it('stop if the data is in a folder below dataDir', async () => {
    await site.configure({ dataDir: '.' });
    await assert.rejects(shell((await plan()).steps), /Set dataDir/);
  });

  it('create missing folders, and give them to the owner of the data', async () => {
    const at = (path: string) => join(etcd.homeOf(0), path);
    const owners = (...paths: string[]) =>
      Promise.all(paths.map(async (path) => (await stat(at(path))).uid));
    const owner = process.getuid?.() || 1234;
    await site.configure({ dataDir: 'new/data', walDir: 'new/wal' });
    const { steps } = await plan();
    await shell(['umask 077', ...steps]);
    assert.equal((await stat(at('new'))).mode & 0o777, 0o755);
    await rm(at('new'), { recursive: true });
    await mkdir(at('new/data'), { recursive: true });
    await chown(at('new/data'), owner, process.getgid?.() ?? 0);
    await shell(steps);
    assert.deepEqual(await owners('new/wal', 'new/data/member/snap/db'), [owner, owner]);
  });

  it('give a new folder of root to the user etcd', async () => {
    const programs = join(site.folder, 'programs');
    await mkdir(programs);
    // Stand-ins for a machine with that user, on which root runs the steps.
    for (const [name, script] of Object.entries({
      id: 'true',
      stat: 'echo 0:0',
      chown: 'echo "chown $*"',
    })) {
      await writeFile(join(programs, name), `#!/bin/sh\n${script}\n`);
      await chmod(join(programs, name), 0o755);
    }
    await site.configure({ dataDir: 'fresh' });
    assert.match(
      await shell((await plan()).steps, `${programs}:`),
      /chown etcd: fresh\nchown -R etcd: fresh\/restored/,
    );
  });
});
