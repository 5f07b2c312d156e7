import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { manualExportSteps } from '../../../src/systems/upsun/archive/formatInfo';
import { temporaryFolder } from '../../programs/folders';
import { run } from '../../programs/processes';
import {
  startUpsunPlatform,
  type UpsunEnvironment,
  type UpsunPlatform,
} from '../../programs/upsun/platform';
import { COUNTED_BYTES, countPasses } from '../../support/countPasses';
import { exportWorkspace, type ExportWorkspace } from './exportWorkspace';

const files = { source: 'storage', source_path: 'files' } as const;

describe('An Upsun export', () => {
  let platform: UpsunPlatform;
  let main: UpsunEnvironment;
  let shop: ExportWorkspace;
  let id: string;

  async function write(word: string, environment = main): Promise<void> {
    await environment.sql(
      'postgresql',
      `DROP TABLE IF EXISTS notes; CREATE TABLE notes AS SELECT '${word}' AS word`,
    );
    await environment.shell(`echo ${word} | tee files/ä files/b files/deep/cache/c`);
  }
  /** The row, two files of a mount, and the file of a temporary mount in it. */
  async function read(environment = main): Promise<string> {
    const row = await environment.sql('postgresql', 'TABLE notes');
    return `${row} ${await environment.shell('cat files/ä files/b files/deep/cache/c | xargs')}`;
  }

  before(async () => {
    platform = await startUpsunPlatform({
      databases: ['postgresql'],
      schemas: ['main', 'legacy'],
      apps: { app: { files } },
    });
    ({ main } = platform);
    await main.shell('mkdir -p files/deep/cache; head -c 3000000 /dev/urandom > files/large');
    Object.assign(main.deployment.webapps['app']?.mounts ?? {}, {
      'files/deep/cache': { source: 'tmp', source_path: 'cache' },
    });
    await main.redeploy();
    shop = await exportWorkspace(platform);
    await write('old');
    id = await shop.backUp();
    await shop.run('repair shop --acknowledge dump/postgresql/main --yes');
  });
  beforeEach(() => write('new'));
  afterEach(() => {
    platform.faults.clear();
    assert.deepEqual(platform.mock.violations, []);
  });
  after(async () => {
    await platform.stop();
    await shop.remove();
  });

  it('opens with the steps of the recovery sheet', async () => {
    const cwd = shop.cli.folder;
    const plain = (await run('find', [shop.cli.backupFolder, '-name', '*.upsun.tar'])).trim();
    for (const { commands } of manualExportSteps({ plain, connection: {}, env: {} }))
      await run('sh', ['-ec', commands], { cwd });
    const check =
      'sha256sum --quiet -c SHA256SUMS; ls *.sql *.tar; grep -x old 1-*.sql; tar -xOf *.tar ./b';
    assert.deepEqual(
      (await run('sh', ['-ec', check], { cwd: join(cwd, 'export') })).trim().split('\n'),
      [
        '1-dump-postgresql-main.sql',
        '2-dump-postgresql-legacy.sql',
        '3-mount-app-files.tar',
        'old',
        'old',
      ],
    );
  });

  it('is browsed, searched and compared', async () => {
    assert.match(await shop.run(`cat ${id} mount/app/files/b`), /^old/);
    assert.match(await shop.run(`find ${id} old`), /mount\/app\/files\/b/);
    for (const command of [`diff ${id} ${await shop.backUp()}`, `diff ${id}`]) {
      const output = await shop.run(command, 1);
      assert.match(output, /files\/b/);
      assert.match(output, /notes/);
    }
  });

  it('restores one file, one database and one mount', async () => {
    await shop.run(`restore ${id} --yes --only mount/app/files/ä`);
    assert.equal(await read(), 'new old new new');
    await shop.run(`restore ${id} --yes --only dump/postgresql/main`);
    assert.equal(await read(), 'old old new new');
    await shop.run(`restore ${id} --yes --only mount/app/files`);
    assert.equal(await read(), 'old old old new');
  });

  it('is read twice to restore one file', async () => {
    await main.shell(`head -c ${COUNTED_BYTES} /dev/urandom > files/video`);
    const large = await shop.backUp();
    await main.shell('rm files/video files/b');
    const { usesProcesses } = shop.cli;
    shop.cli.usesProcesses = false;
    const passes = await countPasses(() =>
      shop.run(`restore ${large} --yes --no-safety-backup --only mount/app/files/b`),
    );
    shop.cli.usesProcesses = usesProcesses;
    assert.deepEqual([passes, await read()], [2, 'new new new new']);
  });

  it('restores files into a read-only folder, which stays read-only', async () => {
    await main.shell('cd files; mkdir -p site/sub; echo old | tee site/a site/sub/b');
    const saved = await shop.backUp();
    await main.shell('cd files/site; echo new > a; rm -r sub; chmod 555 .');
    await shop.run(
      `restore ${saved} --yes --only mount/app/files/site/sub/b --only mount/app/files/site/a`,
    );
    assert.equal(await main.shell('cd files/site; cat a sub/b; stat -c %a .'), 'old\nold\n555');
  });

  it('restores hard links, also without their other names', async () => {
    await main.shell(
      'cd files; mkdir x y; echo old > x/ö; for to in x/b y/ö y/b; do ln x/ö $to; done',
    );
    const saved = await shop.backUp();
    // The file system decides which name comes first.
    for (const [chosen, other] of [
      ['x', 'y'],
      ['y', 'x'],
    ]) {
      assert.match(await shop.run(`cat ${saved} mount/app/files/${chosen}/b`), /^old/);
      await main.shell('echo new | tee files/x/b files/y/b');
      await shop.run(`restore ${saved} --yes --only mount/app/files/${chosen}`);
      assert.equal(
        await main.shell(`cd files; cat ${chosen}/ö ${other}/ö; stat -c %h ${chosen}/b`),
        'old\nnew\n2',
      );
    }
    await shop.run(`restore ${saved} --yes --only mount/app/files`);
    assert.equal(await main.shell('stat -c %h files/x/b'), '4');
    assert.match(
      await shop.run(`restore ${saved} --dry-run --only mount/app/files/x/b`),
      /may become separate files/,
    );
  });

  it('saves the rest of a mount with unreadable files, which no restore deletes unsaved', async () => {
    await main.shell('cd files; echo kept > shut.log; mkdir shut; chmod 0 shut*');
    try {
      assert.match(await shop.run(`cat ${await shop.backUp('', 4)} mount/app/files/b`), /^new/);
      assert.match(await shop.run('status shop', 4), /may not read (shut, )?shut\.log/);
      const { err } = await shop.cli.run(['restore', id, '--yes']);
      assert.match(err, /nothing was changed.*--no-safety-backup/s);
      await shop.run(`restore ${id} --yes --only mount/app/files/b`);
      assert.equal(await read(), 'new new old new');
    } finally {
      await main.shell('chmod 700 files/shut*');
    }
    await shop.backUp();
  });

  it('finishes from an encrypted copy with the configured passphrase', async () => {
    const options = {
      isEncrypted: true,
      fields: { copies: [{ to: join(shop.cli.folder, 'usb') }] },
    };
    await mkdir(join(shop.cli.folder, 'usb'));
    const lost = await exportWorkspace(platform, options);
    const saved = await lost.backUp().finally(lost.remove);
    const next = await exportWorkspace(platform, options);
    try {
      await write('later');
      platform.faults.cutAfter(1e6, 'upload');
      const output = await next.run(`restore ${saved} --yes --only mount/app/files`, 1);
      assert.equal(output.match(/Using the copies/g)?.length, 1);
      platform.faults.clear();
      await next.run('repair shop --finish --yes');
      assert.equal(await read(), 'later new new later');
    } finally {
      await next.remove();
    }
  });

  it('names and deletes the environment of a cancelled rehearsal', async () => {
    const { mock } = platform;
    const project = mock.project(main.project);
    const earlier = project.activities.length;
    mock.hold(true);
    const { child, result } = shop.cli.start(['verify', id, '--restore', '--yes']);
    while (project.activities.length === earlier && child.exitCode === null) await delay(50);
    child.stderr?.once('data', () => mock.hold(false));
    child.kill('SIGINT');
    assert.match((await result).err, /--remove rehearsal-.*core\.cancelled/s);
    assert.ok(project.activities.some(({ type }) => type === 'environment.delete'));
    assert.doesNotMatch(project.environments.map((one) => one.id).join(), /rehearsal/);
  });

  it('leaves no private key if it is killed during a login', async () => {
    const folder = await temporaryFolder('key');
    try {
      // A stand-in for ssh.
      await writeFile(join(folder.path, 'ssh'), '#!/bin/sh\nkill -KILL $PPID\n', { mode: 0o700 });
      const env = { TMPDIR: folder.path, PATH: `${folder.path}:${platform.env.PATH}` };
      await shop.cli.start(['restore', id, '--dry-run'], { env }).result;
      assert.match(await run('find', [folder.path]), /key-cert\.pub/);
      await assert.rejects(run('grep', ['-r', 'PRIVATE KEY', folder.path]), /ended with 1/);
    } finally {
      await folder.remove();
    }
  });

  it('keeps a selected file that it lacks', async () => {
    await main.shell('echo kept > files/later');
    assert.match(
      await shop.run(`restore ${id} --yes --only mount/app/files/later`, 3),
      /no such file/,
    );
    assert.equal(await main.shell('cat files/later'), 'kept');
  });

  it('finishes a restore whose connection was cut', async () => {
    platform.faults.cutAfter(1e6, 'upload');
    const output = await shop.run(`restore ${id} --yes`, 1);
    assert.match(output, /Half restored: mount\/app\/files\. Already written: dump/);
    assert.equal(output.match(/Could not write/g)?.length, 1);
    platform.faults.clear();
    assert.match(await shop.run('status shop', 4), /--finish/);
    await shop.run('repair shop --finish --yes');
    assert.equal(await read(), 'old old old new');
    await shop.run('status shop');
  });

  it('goes back in another environment, whose exports do not stand for the cluster', async () => {
    const staging = await platform.addEnvironment('staging');
    await staging.shell('mkdir -p files/deep/cache');
    await write('test', staging);
    platform.faults.cutAfter(1e6, 'upload');
    await shop.run(`restore ${id} --yes --answer target=staging`, 1);
    platform.faults.clear();
    assert.equal(await staging.sql('postgresql', 'TABLE notes'), 'old');
    await shop.run('repair shop --go-back --yes');
    assert.deepEqual(
      [await read(staging), await read()],
      ['test test test test', 'new new new new'],
    );
    await shop.backUp('--on staging');
    assert.match(await shop.run('restore shop --dry-run'), /export of main is restored into main/);
  });

  it('is rehearsed in a temporary environment', async () => {
    await shop.run(`verify ${id} --restore`, 2);
    assert.match(await shop.run(`verify ${id} --restore --yes`), /OK .* 2 databases, 1 mount/);
    assert.doesNotMatch(
      platform.mock
        .project(main.project)
        .environments.map((one) => one.id)
        .join(),
      /rehearsal/,
    );
    assert.equal(await read(), 'new new new new');
  });

  it('is rehearsed in the branch for rehearsals if a Git integration manages the branches', async () => {
    const rehearse = `verify ${id} --restore --yes`;
    const project = platform.mock.project(main.project);
    main.resource.has_remote = true;
    assert.match(await shop.run(rehearse, 3), /Git integration.*cluster-backup-rehearsal/);
    await shop.run('status shop');
    const { resource } = await platform.addEnvironment('cluster-backup-rehearsal');
    for (const status of ['active', 'inactive']) {
      assert.equal(resource.status, status);
      resource.enable_smtp = true;
      assert.match(await shop.run(rehearse), /OK .* 2 databases, 1 mount/);
      assert.equal(resource.enable_smtp, false);
    }
    const app = main.deployment.webapps['app'] ?? assert.fail();
    app.crons = { invoices: { spec: '*/5 * * * *' } };
    assert.match(await shop.run(rehearse, 3), /run in the rehearsal: app\/invoices/);
    delete app.crons;
    assert.equal(await read(), 'new new new new');
    main.resource.has_remote = false;
    project.environments = project.environments.filter((other) => other !== resource);
  });

  it('renews an expired certificate, and skips the text of a login', async () => {
    platform.faults.expiredCertificates(1);
    platform.faults.loginText('Welcome ^');
    assert.match(
      await shop.run(`cat ${await shop.backUp()} dump/postgresql/main`),
      /^-- cluster-backup/,
    );
    platform.faults.expiredCertificates();
    assert.match(await shop.run('backup shop --mode export', 3), /upsun.denied/);
  });

  it('is not stored after a cut connection, or with an unknown host key', async () => {
    const stored = async () =>
      (await shop.cli.backupFolderFiles()).filter((name) => name.includes('.upsun.tar'));
    const earlier = await stored();
    platform.faults.cutAfter(1e6);
    assert.match(await shop.run('backup shop --mode export', 1), /upsun.sshFailed/);
    const known = await readFile(platform.knownHosts);
    await writeFile(platform.knownHosts, '');
    const refusal = shop
      .run('backup shop --mode export', 3)
      .finally(() => writeFile(platform.knownHosts, known));
    assert.match(await refusal, /upsun.hostKey/);
    assert.deepEqual(await stored(), earlier);
  });

  it('reports a file that changes while it is read', async () => {
    const writing = main.shell('until [ -e files/stop ]; do echo >> files/large; done');
    const output = await shop
      .run('backup shop --mode export')
      .finally(() => main.shell('touch files/stop'));
    await writing;
    assert.match(output, /changed while they were read.* mount\/app\/files \(large\)/);
  });

  it('fails a rehearsal of a dump that does not load, and leaves the database as it was', async () => {
    await main.sql('postgresql', 'CREATE EXTENSION dblink', { superuser: true });
    const needsSuperuser = await shop.backUp();
    await main.sql('postgresql', 'DROP EXTENSION dblink', { superuser: true });
    assert.match(
      await shop.run(`verify ${needsSuperuser} --restore --yes`, 3),
      /could not be loaded/,
    );
    assert.match(
      await shop.run(`restore ${needsSuperuser} --yes`, 3),
      /lacks the extension dblink/,
    );
    assert.equal(await read(), 'new new new new');
  });

  it('names what it lacks, until that is acknowledged', async () => {
    main.deployment.services['pages'] = { type: 'redis:7.2', configuration: {} };
    main.deployment.services['cache'] = { type: 'redis-persistent:7.2', configuration: {} };
    await main.setVariable({ name: 'env:STRIPE', value: 'sk-hidden', is_sensitive: true });
    await shop.backUp('', 4);
    assert.match(await shop.run('status shop', 4), /service\/cache.*env:STRIPE/);
    await assert.rejects(run('grep', ['-r', 'sk-hidden', shop.cli.folder]), /ended with 1/);
    await shop.run('repair shop --acknowledge service/cache variable/environment/env:STRIPE --yes');
    await shop.backUp();
    assert.match(await shop.run('status shop'), /Restorable/);
  });

  it('keeps the variables of another project, and warns before a secret is lost', async () => {
    for (const name of ['url', 'mail', 'color'])
      await main.setVariable({ name, value: 'shop' }, 'project');
    const restore = `restore ${await shop.backUp()} --except dump --except mount`;
    const other = await platform.addProject('Other', { databases: [] });
    await other.setVariable({ name: 'url', value: 'own' }, 'project');
    await other.setVariable({ name: 'mail', value: 'own', is_sensitive: true }, 'project');
    await shop.useProject(other.project);
    assert.match(await shop.run('status shop', 4), /is a different one/);
    const output = await shop.run(`${restore} --yes --verbose`, 4);
    assert.doesNotMatch((await shop.cli.run(['status', 'shop'])).out, /is a different one/);
    assert.match(output, /Missing, and not in the backup: .*env:STRIPE/);
    assert.match(output, /variables get the values of the export: project\/color \[/);
    assert.match(output, /do not get the values of the export: project\/url, project\/mail/);
    assert.doesNotMatch(
      await other.shell('echo "$PLATFORM_VARIABLES" | base64 -d'),
      /"(url|mail)":"shop"/,
    );
    assert.match(
      await shop.run(`${restore} --dry-run --conflict replace --verbose`),
      /variables get the values of the export: project\/url \[/,
    );
    const onlyMail = `${restore} --dry-run --only variable/project/mail`;
    assert.match(await shop.run(onlyMail, 3), /--accept upsun.secretsLost/);
    assert.match(
      await shop.run(`${onlyMail} --accept upsun.secretsLost`),
      /WARNING: No safety backup will contain .*: project\/mail/,
    );
  });
});
