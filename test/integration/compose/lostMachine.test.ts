import assert from 'node:assert/strict';
import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningMinio, startMinio } from '../../programs/storage/minio';
import { withoutLocalServers } from '../../support/machines/isolation';
import { linesOf, printedBlock } from '../../support/printedCommands';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { runPrinted, safetyBackupIn } from '../cli/support/docsCommands';
import { onTerminal } from '../cli/support/onTerminal';
import { outputSchemas } from '../cli/support/outputSchemas';
import { ComposeMachine } from './support/composeMachine';

const PASSPHRASE = 'a passphrase for tests';
const SHOP = `services:
  web:
    image: shell:1
    build: backend
    command: sleep 1000
    stop_grace_period: 0s
    env_file: web.env
    volumes: ['data:/data', './files:/files', '../media:/media']
volumes: { data: {} }
`;

describe('The loss of a machine with a Compose project', function () {
  this.timeout(300_000);
  let machine: ComposeMachine;
  let s3: RunningMinio;
  let bucket: string;
  const inWeb = (script: string) => machine.engine.docker('exec', 'shop-web-1', 'sh', '-c', script);
  const inScript = printedBlock('docs/disaster-recovery.md', 'Docker');

  /** Deletes all but the bucket, and returns a machine without a configuration. */
  async function emptyMachine(name: string, env = {}): Promise<CliWorkspace> {
    await machine.lose();
    const folder = join(machine.site.folder, name);
    await mkdir(folder);
    return new CliWorkspace(folder, { ...withoutLocalServers(folder), ...s3.env, ...env });
  }

  async function assertRunning(): Promise<void> {
    const found = await inWeb('cat /data/orders /files/a.txt /media/b.txt; echo $COLOUR');
    assert.equal(found, 'orders\nfile\nmedia\nblue\n');
  }

  before(async () => {
    [machine, s3] = await Promise.all([ComposeMachine.make(), startMinio()]);
    bucket = `s3://${s3.bucket}/clusters?endpoint=${s3.endpoint}`;
    await machine.write({
      'shop/web.env': 'COLOUR=blue\n',
      'shop/files/a.txt': 'file\n',
      'shop/backend/Dockerfile': 'FROM shell:1\n',
      'media/b.txt': 'media\n',
    });
    await machine.up('shop', SHOP);
    await inWeb('echo orders > /data/orders');
    const lost = new CliWorkspace(join(machine.site.folder, 'lost'), { ...s3.env, PASSPHRASE });
    await lost.configure({
      prod: {
        system: 'docker',
        host: machine.engine.host,
        folders: { include: [machine.path('media')] },
        encryption: { passphrase: { env: 'PASSPHRASE' } },
        copies: [bucket],
        policy: { schedules: [{ interval: '1d', count: 7 }], before: [{ command: ['sync'] }] },
      },
    });
    await lost.json(['backup', 'prod']);
    await rm(lost.folder, { recursive: true });
  });
  after(() => Promise.all([machine.remove(), s3.stop()]));

  it('takes two commands in a terminal, and no file written by hand', async () => {
    const at = await emptyMachine('asked');
    const init = printedBlock('docs/disaster-recovery.md', 'New machine', {
      's3://BUCKET/PREFIX': bucket,
    });
    const line = `${init.trim()} && cluster-backup restore prod`;
    const { code, text } = await onTerminal(at, line, [
      [/only a test.*: /, ''],
      [/Passphrase of "prod": /, 'a wrong passphrase'],
      [/does not open[^]*Passphrase of "prod": /, PASSPHRASE],
      [/policy\.before[^]*Connect as the lost machine did\? \[yes\]/, ''],
      [/Backup folder \(it was/, ''],
      [/Add "prod" to/, ''],
      [/Show the plan.*: /, 'no'],
      [/Store the secrets.*: /, 'no'],
      [/cluster-backup restore \w{26}[^]*Passphrase for backups/, PASSPHRASE],
      [/Restore the project to .*: /, ''],
      [/to confirm: /, 'prod'],
    ]);
    assert.equal(code, 0, text);
    await assertRunning();
  });

  it('takes two commands in a script, after which backups go on as before', async () => {
    const at = await emptyMachine('script', { PASSPHRASE });
    await runPrinted(at, [inScript], {
      's3://BUCKET/PREFIX': bucket,
      'ssh://root@10.0.0.1': machine.engine.host,
    });
    await assertRunning();
    assert.match(await readFile(at.config, 'utf8'), /^ +\/\/ "before": \[\{"command":\["sync"\]/m);
    const { code, err } = await at.run(['agent', '--once']);
    assert.equal(code, 0, err);
    const { manifest } = outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup;
    const media = manifest.folders?.find(({ path }) => path === machine.path('media'));
    assert.ok(media);
    assert.deepEqual([manifest.encryption.kind, media.undecided], ['passphrase', undefined]);
    assert.match(
      String(manifest.notes),
      /build folder \S+\/backend of the project shop is left out/,
    );
    assert.match((await at.run(['status', 'prod'])).out, /build\/\S+\/backend +left out/);
  });

  it('can be tested without a write to the bucket, and a restore is undone as printed', async () => {
    const at = await emptyMachine('test', { PASSPHRASE });
    const listBucket = () => s3.mc('ls', '--recursive', '--json', `minio/${s3.bucket}`);
    const before = await listBucket();
    await runPrinted(at, [inScript], {
      's3://BUCKET/PREFIX': bucket,
      'ssh://root@10.0.0.1': `${machine.engine.host} --test`,
    });
    await assertRunning();
    await inWeb('echo newer > /data/orders');
    await at.json(['restore', 'prod', '--conflict', 'replace', '--yes']);
    await assertRunning();
    const [list = '', undo = ''] = linesOf(printedBlock('docs/restore.md', 'Undo a restore'));
    await runPrinted(at, [undo], { SAFETY: safetyBackupIn(await runPrinted(at, [list])) });
    assert.equal(await inWeb('cat /data/orders'), 'newer\n');
    assert.equal(await listBucket(), before);
  });
});
