import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningEngine, startEngine } from '../../../programs/docker/engine';
import { temporaryFolder } from '../../../programs/folders';
import { outputSchemas } from '../../cli/support/outputSchemas';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { createService, inVolume } from '../support/adapterFixture';

const VALUE = 'hush-5f1c "quoted" $HOME\n';

describe('The values of secrets, dumps and images @repeatable', function () {
  this.timeout(240_000);
  let engine: RunningEngine;
  let empty: RunningEngine;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let id: string;
  /** All that was printed. */
  let output = '';

  const run = async (...args: string[]) => {
    const result = await at.run(args, {
      CLUSTER_BACKUP_SECRET_PROD_PASSPHRASE: 'a long passphrase',
    });
    output += result.out + result.err;
    return result;
  };
  const inTask = async (on: RunningEngine, service: string, ...command: string[]) => {
    const [container = ''] = (await on.docker('ps', '-q', '--filter', `name=^${service}\\.`)).split(
      '\n',
    );
    return on.docker('exec', container, ...command);
  };

  before(async () => {
    folder = await temporaryFolder('secrets');
    [engine, empty] = await Promise.all([startEngine(), startEngine({ hostname: 'other' })]);
    // The other engine gets the image from the backup.
    await engine.importBusybox('shell:1');
    await engine.docker('swarm', 'init', '--advertise-addr', engine.address);
    const file = join(folder.path, 'value');
    await writeFile(file, VALUE);
    await engine.docker('secret', 'create', 'password', file);
    await engine.docker('secret', 'create', 'unused', file);
    await inVolume(engine, 'rows', 'seq 1 200000 > rows');
    await createService(engine, 'db', [
      '--secret',
      'source=password,target=db.txt,mode=0400',
      '--mount',
      'type=volume,source=rows,target=/data',
      '--label',
      'cluster-backup.dump=cat /data/rows',
      '--label',
      'cluster-backup.load=cat > /data/loaded',
      '--label',
      'cluster-backup.dump.broken=echo half; exit 3',
    ]);
    await createService(engine, 'web', ['--secret', 'password']);
    // Without --detach, docker waits until the job has finished.
    const job = ['--quiet', '--no-resolve-image', '--mode', 'replicated-job', 'shell:1', 'true'];
    await engine.docker('service', 'create', '--name', 'migrate', ...job);
    at = new CliWorkspace(join(folder.path, 'work'));
    await at.configure({
      prod: { system: 'swarm', host: engine.host, secretValues: false },
      next: { system: 'swarm', host: empty.host, encryption: 'none' },
    });
  });
  after(async () => {
    await Promise.all([engine.stop(), empty.stop()]);
    await folder.remove();
  });

  it('are refused without encryption, with the command that turns it on', async () => {
    const refused = await run('backup', 'prod', '--part', 'secrets');
    assert.equal(refused.code, 3, refused.err);
    assert.match(refused.err, /core\.needsEncryption/);
    const [, command = ''] = /cluster-backup (manage passphrase [^"]*)/.exec(refused.err) ?? [];
    const turned = await run(...command.split(' '));
    assert.equal(turned.code, 0, turned.err);
    assert.match(turned.err, /CLUSTER_BACKUP_SECRET_PROD_PASSPHRASE/);
    assert.match(await readFile(at.config, 'utf8'), /^\/\/ Made by a test\./);
  });

  it('are read in running tasks; what can’t be read is named', async () => {
    const made = await run('backup', 'prod', '--part', 'secrets', '--part', 'images', '--json');
    // The broken dump.
    assert.equal(made.code, 4, made.err);
    const { manifest } = outputSchemas.create.parse(JSON.parse(made.out)).backup;
    ({ id } = manifest);
    assert.deepEqual(manifest.incomplete, ['dump/db/broken']);
    const notes = manifest.notes?.join('\n') ?? '';
    assert.match(notes, /unused\. No running task/);
    assert.match(notes, /broken\. .*exit code 3/);
  });

  it('are masked where the backup is shown', async () => {
    const shown = await run('cat', id, 'secret/password');
    assert.match(shown.out, /"Value": "\*+"/);
    const dump = await run('cat', id, 'dump/db/dump');
    assert.equal(dump.out.split('\n').length, 200_001);
  });

  it('are restored without a question, and the dump is loaded into the new task', async () => {
    const args = ['restore', id, '--to', 'next', '--init-swarm', empty.address];
    const plan = await run(...args, '--dry-run', '--verbose');
    assert.match(plan.out, /secret\/password.*\n?.*Restored with its value/);
    assert.match(plan.out, /load the dump afterwards.*\n.*rows were read while db ran/);
    const except = ['--except', 'secret/unused', '--except', 'service/migrate'];
    const restored = await run(...args, ...except, '--yes');
    assert.equal(restored.code, 4, restored.err);
    assert.match(restored.err, /Missing: dump\/db\/broken/);
    assert.equal(await inTask(empty, 'db', 'cat', '/run/secrets/db.txt'), VALUE);
    const services = () => empty.docker('service', 'ls', '--format', '{{.Name}}');
    const job = ['restore', id, '--to', 'next', '--only', 'service/migrate', '--yes'];
    assert.match((await run(...job, '--dry-run')).out, /Finished, and not run again: migrate/);
    assert.equal(await services(), 'db\nweb\n');
    assert.equal((await run(...job)).code, 0);
    assert.equal(await services(), 'db\nmigrate\nweb\n');
    const load = ['restore', id, '--to', 'next', '--only', 'dump/db/dump'];
    assert.match((await run(...load, '--dry-run')).out, /cat > \/data\/loaded/);
    const saved = await run(...load, '--answer', `dumpTo=${folder.path}`, '--yes');
    assert.equal(saved.code, 0, saved.err);
    assert.match(await readFile(join(folder.path, 'db.dump'), 'utf8'), /^1\n2\n[^]*\n200000\n$/);
    const loaded = await run(...load, '--yes');
    assert.equal(loaded.code, 0, loaded.err);
    assert.equal(await inTask(empty, 'db', 'cmp', '/data/rows', '/data/loaded'), '');
  });

  it('are offered if the volume is not in the backup: the printed command loads the dump', async () => {
    const made = await run('backup', 'prod', '--no-part', 'volumes', '--json');
    const { manifest } = outputSchemas.create.parse(JSON.parse(made.out)).backup;
    const restored = await run(
      'restore',
      manifest.id,
      '--to',
      'next',
      '--except',
      'secret/unused',
      '--yes',
    );
    const [, command = ''] =
      /of db, load the dump afterwards [^]*?\n {2}Load .*: cluster-backup (.+)\n/.exec(
        restored.out,
      ) ?? [];
    assert.equal(command, `restore ${manifest.id} --to next --only dump/db/dump`);
    const other = ['--answer', 'load:db/dump=cat > /data/chosen; echo careful >&2'];
    const loaded = await run(...command.split(' '), ...other, '--yes');
    assert.equal(loaded.code, 0, loaded.err);
    assert.match(loaded.out, /Loaded into service db\. The\s+command\s+reported:\s+careful/);
    assert.equal(await inTask(empty, 'db', 'cmp', '/data/rows', '/data/chosen'), '');
  });

  it('are not loaded if they are incomplete', async () => {
    const plan = await run('restore', id, '--to', 'next', '--only', 'dump/db/broken', '--dry-run');
    assert.equal(plan.code, 3, plan.out);
    assert.match(plan.out, /\[noContent\]\n.*exit code 3/);
  });

  it('come back with the printed command after a secret was created again', async () => {
    const file = join(folder.path, 'other value');
    await writeFile(file, 'other');
    await engine.docker('service', 'rm', 'db', 'web');
    await engine.docker('secret', 'rm', 'password');
    await engine.docker('secret', 'create', 'password', file);
    await createService(engine, 'web', ['--secret', 'password']);
    const { out, code } = await run('restore', id, '--only', 'secret/password', '--yes');
    assert.equal(code, 4, out);
    assert.match(out, /Created again since the backup: secret\/password/);
    assert.doesNotMatch(out, /already matches/);
    const [, command = ''] = /secrets and services: cluster-backup (.+)/.exec(out) ?? [];
    const restored = await run(...command.replace('--dry-run', '--yes').split(' '));
    assert.equal(restored.code, 0, out + restored.out + restored.err);
    assert.equal(await inTask(engine, 'web', 'cat', '/run/secrets/password'), VALUE);
  });

  it('appear in no output and in no file except the encrypted backup', async () => {
    assert.ok(!output.includes('hush-5f1c'));
    const found = await engine.docker('version').then(() => grep(at.folder, 'hush-5f1c'));
    assert.deepEqual(found, []);
  });
});

async function grep(folder: string, text: string): Promise<string[]> {
  const { readdir } = await import('node:fs/promises');
  const found: string[] = [];
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const path = join(entry.parentPath, entry.name);
    if ((await readFile(path)).includes(text)) found.push(path);
  }
  return found;
}
