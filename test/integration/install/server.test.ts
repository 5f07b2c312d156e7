import assert from 'node:assert/strict';
import { chmod, mkdir, readFile, readdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { ensureDebianPackage } from '../../programs/debian';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { MissingPart } from '../../programs/missingPart';
import { plainEnvironment, run } from '../../programs/processes';
import { printedBlock, printedIn } from '../../support/printedCommands';
import { runNpmQuietly } from './quietNpm';

const PACKED_FILE = './cluster-backup-VERSION.tgz';

describe('The program on a server, with the documented commands', function () {
  this.timeout(900_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let clone: string;
  let consul: RunningConsul;
  /** Replaces `/`, so that nothing on this machine is changed. */
  let top: string;

  before(async () => {
    folder = await temporaryFolder('server');
    // Other users must be able to read the folder.
    await chmod(folder.path, 0o755);
    clone = join(folder.path, 'clone');
    // Only committed files, as in a user's clone.
    await run('git', ['clone', '--quiet', repositoryRoot, clone]);
    await runNpmQuietly(printedIn('README.md', 'npm pack --quiet'), clone);
    consul = await startConsul();
    top = join(folder.path, 'top');
    for (const path of ['usr/local/bin', 'etc/cluster-backup', 'srv']) {
      await mkdir(join(top, path), { recursive: true });
    }
    await writeFile(
      join(top, 'etc/cluster-backup/cluster-backup.jsonc'),
      JSON.stringify({
        backupFolder: join(top, 'srv/backups'),
        policy: { schedules: [{ interval: '1h', count: 24 }] },
        clusters: { prod: { system: 'consul', address: consul.address } },
      }),
    );
  });
  after(async () => {
    await consul.stop();
    await folder.remove();
  });

  /** Runs a shell with the page's folders below `top`. */
  function sh(script: string, env: Record<string, string> = {}): Promise<string> {
    const own = script
      .replaceAll(PACKED_FILE, `${clone}/cluster-backup-*.tgz`)
      .replace(/(?<![\w/])\/(srv|etc)\//g, `${top}/$1/`);
    const path = `${top}/usr/local/bin:${process.env['PATH'] ?? ''}`;
    return run('sh', ['-e', '-c', own], {
      cwd: folder.path,
      env: {
        ...plainEnvironment(),
        PATH: path,
        npm_config_prefix: join(top, 'usr/local'),
        npm_config_loglevel: 'error',
        // A server has no compiler, and none is needed.
        CC: 'false',
        CXX: 'false',
        CLUSTER_BACKUP_HOME: join(folder.path, 'home'),
        CLUSTER_BACKUP_CONFIG: join(top, 'etc/cluster-backup/cluster-backup.jsonc'),
        ...env,
      },
    });
  }

  it('is installed from its packed file, without other packages', async () => {
    assert.match(
      await sh(printedBlock('docs/install.md', 'Install the command')),
      /^\d+\.\d+\.\d+$/m,
    );
    const modules = join(top, 'usr/local/lib/node_modules');
    const installed = await readdir(modules);
    assert.deepEqual(
      installed.filter((name) => !name.startsWith('.')),
      ['cluster-backup'],
    );
    assert.deepEqual((await readdir(join(modules, 'cluster-backup'))).sort(), [
      'CHANGELOG.md',
      'LICENSE',
      'README.md',
      'SECURITY.md',
      'dist',
      'docs',
      'media',
      'package.json',
    ]);
    assert.match(await sh('cluster-backup backup prod'), /^Backed up "prod"/m);
  });

  it('is started by cron, with cron’s own environment', async () => {
    const given = await sh(printedBlock('docs/agent.md', 'Cron'), {
      PATH: `${top}/usr/local/bin:${dirname(process.execPath)}:/usr/bin:/bin`,
    });
    const [, line = ''] = /^\*\/15 \* \* \* \* (.*)$/m.exec(given) ?? [];
    const before = await sh('cluster-backup list prod --quiet');
    const said = await sh('env -i HOME="$HOME" /bin/sh -c "$LINE" 2>&1', { LINE: line });
    assert.equal(said, '');
    const after = await sh('cluster-backup list prod --quiet');
    assert.equal(after.split('\n').length, before.split('\n').length + 1);
  });

  it('keeps running during an upgrade, and is restarted', async () => {
    const script = `
      cluster-backup agent --no-listen > agent.log 2>&1 & first=$!
      sleep 2
      systemctl() { echo "$@"; kill $first; wait $first || test $? -eq 130; cluster-backup agent --once; }
      ${printedBlock('CHANGELOG.md', 'Upgrade')}`;
    assert.match(await sh(script), /^restart cluster-backup-agent$/m);
    const log = await readFile(join(folder.path, 'agent.log'), 'utf8');
    assert.doesNotMatch(log, /Cannot find|programGone/);
  });

  it('moves to another machine, with its backups', async () => {
    await ensureDebianPackage('rsync', 'rsync', noLog);
    const was = await sh('cluster-backup list prod --quiet');
    // Simulates another machine: the old one’s folders are reached by name, and no backup folder is known yet.
    const script = printedBlock('docs/agent.md', 'Move to another machine').replaceAll(
      'old:/',
      `${top}.old/`,
    );
    const other = { CLUSTER_BACKUP_HOME: join(folder.path, 'other-home') };
    await sh(`mkdir ${top}.old; mv ${top}/etc ${top}/srv ${top}.old/; mkdir ${top}/srv ${top}/etc`);
    assert.match(await sh(script, other), /prod/);
    assert.equal(await sh('cluster-backup list prod --quiet', other), was);
  });

  it('finds the backups of a cluster that was renamed', async () => {
    const was = await sh('cluster-backup list prod --quiet');
    await sh(`sed -i 's/"prod"/"production"/' /etc/cluster-backup/cluster-backup.jsonc`);
    assert.equal(await sh('cluster-backup list production --quiet'), was);
    const [id = ''] = was.split('\n');
    assert.match(await sh(`cluster-backup restore ${id} --to production --dry-run`), /production/);
    await sh(`cluster-backup manage label ${id} kept`);
    assert.match(await sh('cluster-backup list production'), /kept/);
  });

  it('lets several operators use one backup folder', async () => {
    if (process.getuid?.() !== 0) throw new MissingPart('several users', 'That needs root.');
    const users = [2001, 2002].map((uid) => ({ uid, home: join(folder.path, `home-${uid}`) }));
    const group = 2100;
    const page = printedBlock('docs/agent.md', 'Several operators, one backup folder')
      .replaceAll('/srv/backups', '/srv/shared')
      .replace('operators', String(group));
    await sh(page);
    const config = join(top, 'shared.jsonc');
    const cluster = { system: 'consul', address: consul.address };
    await writeFile(
      config,
      JSON.stringify({ backupFolder: join(top, 'srv/shared'), clusters: { prod: cluster } }),
    );
    const as = ({ uid, home }: (typeof users)[number], command: string) =>
      sh(
        `setpriv --reuid ${uid} --regid ${uid} --groups ${group} sh -c 'umask 022; cluster-backup ${command}'`,
        { HOME: home, CLUSTER_BACKUP_HOME: home, CLUSTER_BACKUP_CONFIG: config },
      );
    for (const { uid, home } of users) await sh(`mkdir ${home}; chown ${uid}:${uid} ${home}`);
    const [first, second] = users;
    assert.ok(first && second);
    const made = (await as(first, 'backup prod --quiet')).trim();
    assert.equal((await as(second, 'list prod --quiet')).trim(), made);
    await as(second, `verify ${made}`);
    await as(second, `manage label ${made} seen`);
    await as(second, 'backup prod');
    await as(first, `manage delete ${made} --yes`);
    const modes = await sh(`find /srv/shared/prod -printf '%m %G\\n' | sort -u`);
    assert.deepEqual(modes.trim().split('\n'), [`2770 ${group}`, `660 ${group}`]);
  });
});
