import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { run } from '../../programs/processes';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { outputSchemas } from '../cli/support/outputSchemas';
import { type RequestRelay, startRequestRelay } from '../incremental/support/requestRelay';
import { ComposeMachine } from './support/composeMachine';

const SHOP = `services:
  app:
    image: shell:1
    command: sleep 10000
    network_mode: none
    stop_grace_period: 0s
    volumes: ['data:/data']
volumes: { data: {} }
`;
const FILL = `mkdir -p app/pages empty; yes media | head -c 33M > large
  echo saved | tee rows app/conf app/pages/first other; ln -s rows link
  find . -exec touch -hd 2020-01-01 {} +`;
/** Has the times of folders only with `%T@`, because going back does not set them all. */
const describeWith = (folderTime: string) => `export LC_ALL=C
  find . -type d -printf '%p %m %U:%G ${folderTime}\\n' -o -printf '%p %y %m %U:%G %n %l %Ts\\n' | sort
  find . -type f -exec cksum {} + | sort`;
const DESCRIBE = describeWith('');
const EXACTLY = describeWith('%T@');
const HIDDEN_WRITE = 'echo newer > other; touch -d 2020-01-01 other';

describe('A rollback of a large volume from a backup in one file', () => {
  let machine: ComposeMachine;
  let relay: RequestRelay;
  let cli: CliWorkspace;
  let data: string;
  let backup: string;
  let saved: string;
  const inData = (script: string) => run('bash', ['-ec', script], { cwd: data });
  const rollBackArgs = () => ['restore', backup, '--conflict=replace', '--yes'];
  const isRunning = async () => / running$/.test((await machine.containers()).join());

  async function succeed(...args: string[]) {
    const { code, out, err } = await cli.run(args);
    assert.equal(code, 0, out + err);
  }

  async function newestBackup() {
    const { clock } = machine.site.context({});
    const [newest] = await openBackupFolder({ folder: cli.backupFolder, clock }).list('shop');
    assert.equal(newest?.manifest.origin.kind, 'safety');
    return newest;
  }

  /** Returns the safety backup, and the size of the files that were written. */
  async function rollBack() {
    const list = `find . -type f -printf '%s %i %C@\\n'`;
    const before = new Set((await inData(list)).split('\n'));
    await succeed(...rollBackArgs());
    assert.equal(await inData(EXACTLY), saved);
    assert.ok(await isRunning());
    const written = (await inData(list)).split('\n').filter((line) => !before.has(line));
    const newest = await newestBackup();
    const { id, version } = newest.manifest;
    const content = `tar -xOf "$0" --wildcards '*.gz' | gzip -dc | wc -c`;
    return {
      id,
      version,
      savedBytes: Number(await run('sh', ['-c', content, newest.path])),
      writtenBytes: written.reduce((sum, line) => sum + parseInt(line), 0),
    };
  }

  /** Runs a script when the next restore stops the container. */
  function beforeStop(script: string): void {
    relay.onRequest = (request) => {
      if (!/^POST .*\/stop$/.test(request)) return undefined;
      relay.onRequest = () => undefined;
      return inData(script);
    };
  }

  before(async () => {
    machine = await ComposeMachine.make();
    await machine.up('shop', SHOP);
    data = join(machine.engine.dataRoot, 'volumes', 'shop_data', '_data');
    await inData(FILL);
    saved = await inData(EXACTLY);
    const path = join(machine.site.folder, 'relay.sock');
    relay = await startRequestRelay({ path }, { path: machine.engine.socket });
    cli = new CliWorkspace(join(machine.site.folder, 'cli'));
    await cli.configure({ shop: { system: 'docker', host: `unix://${path}`, encryption: 'none' } });
    backup = outputSchemas.create.parse(await cli.json(['create', 'shop'])).backup.manifest.id;
  });
  beforeEach(() => inData(`find . -mindepth 1 -delete; ${FILL}`));
  after(async () => {
    relay.stop();
    await machine.remove();
  });

  const small: [string, string, number][] = [
    ['other bytes with the same size and time', HIDDEN_WRITE, 6],
    [
      'changed, deleted and new files and folders',
      `rm -r app/pages; rmdir empty; echo much longer > app/conf; chown 7:8 rows; chmod 700 app
      mkdir -p new/deep new/empty; echo newer | tee new/deep/file added; ln -sfn other link`,
      18,
    ],
    ['a new file', 'echo newer > app/pages/second', 0],
  ];
  for (const [title, change, bytes] of small) {
    it(`saves and writes only ${title}, and goes back`, async () => {
      const before = await inData(`{ ${change}; } > /dev/null; ${DESCRIBE}`);
      const { id, version, savedBytes, writtenBytes } = await rollBack();
      assert.deepEqual([version, writtenBytes], [11, bytes]);
      assert.ok(savedBytes < 20_000, `${savedBytes} bytes`);
      await succeed('restore', id, '--go-back', '--yes');
      assert.equal(await inData(DESCRIBE), before);
    });
  }

  it('saves and rolls back what a program writes just before it stops', async () => {
    await inData('echo broken > rows');
    beforeStop(`${HIDDEN_WRITE}; echo newer > app/late`);
    const { id, version, writtenBytes } = await rollBack();
    assert.deepEqual([version, writtenBytes], [11, 12]);
    await succeed('restore', id, '--go-back', '--yes');
    assert.equal(await inData('cat rows other app/late'), 'broken\nnewer\nnewer\n');
  });

  it('does not go back into a mix with files that have changed since', async () => {
    const before = await inData(`echo broken > rows; ${DESCRIBE}`);
    const { id } = await rollBack();
    const goBack = ['restore', id, '--go-back', '--yes'];
    beforeStop(HIDDEN_WRITE);
    // The first finds the change after the stop, and the second in its plan.
    for (const text of [/since the rollback, so nothing/, /--accept swarm\.otherFilesChanged/]) {
      const { code, out, err } = await cli.run(goBack);
      assert.notEqual(code, 0);
      assert.match(out + err, text);
      assert.equal(await inData('cat rows other'), 'saved\nnewer\n');
      assert.ok(await isRunning());
    }
    await succeed(...goBack, '--accept=swarm.otherFilesChanged');
    assert.equal(await inData('cat rows other'), 'broken\nnewer\n');
    await rollBack();
    await succeed('restore', id, '--conflict=replace', '--yes');
    assert.equal(await inData(DESCRIBE), before);
  });

  it('saves and writes the whole volume if a file has got an extended attribute', async () => {
    await inData(
      `echo broken > rows; python3 -c 'import os; os.setxattr("other", "user.a", b"b")'`,
    );
    const { version, savedBytes, writtenBytes } = await rollBack();
    assert.equal(version, 2);
    assert.ok(Math.min(savedBytes, writtenBytes) > 33 << 20);
    assert.equal(await inData(`python3 -c 'import os; print(os.listxattr("other"))'`), '[]\n');
  });

  for (const way of ['--go-back', '--finish']) {
    it(`ends with ${way} after it was killed between deleting and writing`, async () => {
      const change = 'echo much longer > rows; rm -r app/pages; mkdir new; echo newer > new/file';
      const before = await inData(`${change}; ${DESCRIBE}`);
      const { child, result } = cli.start(rollBackArgs());
      relay.onRequest = () => {
        if (['rows', 'new'].some((name) => existsSync(join(data, name)))) return undefined;
        child.kill('SIGKILL');
        return result;
      };
      await result;
      relay.onRequest = () => undefined;
      assert.equal(await inData('ls'), 'app\nempty\nlarge\nlink\nother\n');
      assert.ok(!(await isRunning()));
      const { manifest } = await newestBackup();
      await succeed('repair', 'shop', way, '--yes');
      if (way === '--finish') {
        assert.equal(await inData(EXACTLY), saved);
        await succeed('restore', manifest.id, '--go-back', '--yes');
      }
      assert.equal(await inData(DESCRIBE), before);
      assert.ok(await isRunning());
    });
  }
});
