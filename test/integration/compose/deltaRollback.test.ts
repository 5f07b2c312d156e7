import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { run } from '../../programs/processes';
import { COUNTED_BYTES, countPasses } from '../../support/countPasses';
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
const FILL = `mkdir -p app/pages empty; cp "$0" large
  echo saved | tee rows app/conf app/pages/first other; ln -s rows link
  find . -exec touch -hd 2020-01-01 {} +`;
/** A backup has the times in whole seconds. */
const describeWith = (folderTime: string) => `export LC_ALL=C
  find . -type d -printf '%p %m %U:%G ${folderTime}\\n' -o -printf '%p %y %m %U:%G %n %l %Ts\\n' | sort
  find . -type f -exec cksum {} + | sort`;
const DESCRIBE = describeWith('%Ts');
const EXACTLY = describeWith('%T@');
const HIDDEN_WRITE = 'echo newer > other; touch -d 2020-01-01 other';

describe('A rollback of a large volume from a backup in one file', () => {
  let machine: ComposeMachine;
  let relay: RequestRelay;
  let cli: CliWorkspace;
  let data: string;
  let backup: string;
  let saved: string;
  const inData = (script: string) =>
    run('bash', ['-ec', script, machine.path('large')], { cwd: data });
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
    const { id, version, bytes } = (await newestBackup()).manifest;
    assert.equal(version, 12);
    assert.ok(bytes > COUNTED_BYTES, `The safety backup has ${bytes} bytes.`);
    return { id, writtenBytes: written.reduce((sum, line) => sum + parseInt(line), 0) };
  }

  /** Runs a script when the next restore stops the container, and returns its output. */
  function beforeStop(script: string): Promise<string> {
    const { promise, resolve } = Promise.withResolvers<string>();
    relay.onRequest = (request) => {
      if (!/^POST .*\/stop$/.test(request)) return undefined;
      relay.onRequest = () => undefined;
      resolve(inData(script));
      return promise;
    };
    return promise;
  }

  before(async () => {
    machine = await ComposeMachine.make();
    await machine.up('shop', SHOP);
    data = join(machine.engine.dataRoot, 'volumes', 'shop_data', '_data');
    await inData(`{ head -c ${COUNTED_BYTES} /dev/urandom; yes; } | head -c 33M > "$0"; ${FILL}`);
    saved = await inData(EXACTLY);
    const path = join(machine.site.folder, 'relay.sock');
    relay = await startRequestRelay({ path }, { path: machine.engine.socket });
    cli = new CliWorkspace(join(machine.site.folder, 'cli'));
    await cli.configure({ shop: { system: 'docker', host: `unix://${path}`, encryption: 'none' } });
    backup = outputSchemas.create.parse(await cli.json(['backup', 'shop'])).backup.manifest.id;
  });
  beforeEach(() => inData(`find . -mindepth 1 -delete; ${FILL}`));
  after(async () => {
    relay.stop();
    await machine.remove();
  });

  it('writes only changed and deleted files, deletes new ones, and goes back', async () => {
    const before = await inData(`rm -r app/pages; rmdir empty; echo much longer > app/conf
      chown 7:8 rows; chmod 700 app; ln -sfn other link
      mkdir -p new/deep new/empty; echo newer > new/deep/file; echo newer > added; ${DESCRIBE}`);
    const { id, writtenBytes } = await rollBack();
    assert.equal(writtenBytes, 18);
    await succeed('restore', id, '--go-back', '--yes');
    assert.equal(await inData(DESCRIBE), before);
  });

  it('writes no file to delete a new one, and reads the backup twice', async () => {
    await inData('echo newer > app/pages/second');
    cli.usesProcesses = false;
    const passes = await countPasses(async () => assert.equal((await rollBack()).writtenBytes, 0));
    assert.equal(passes, 2);
  });

  it('reads the backup only twice to fill the emptied volume', async () => {
    await inData('find . -mindepth 1 -delete');
    cli.usesProcesses = false;
    assert.equal(await countPasses(() => succeed(...rollBackArgs())), 2);
    assert.equal(await inData(EXACTLY), saved);
  });

  it('writes the whole volume if a file has got an extended attribute', async () => {
    await inData(
      `echo broken > rows; python3 -c 'import os; os.setxattr("other", "user.a", b"b")'`,
    );
    assert.ok((await rollBack()).writtenBytes > 33 << 20);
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

  // The last test, because it deletes the backup.
  it('goes back to the state at the stop, after other writes and without the restored backup', async () => {
    await inData(HIDDEN_WRITE);
    const atStop = beforeStop(`echo later > rows; echo newer > app/late; ${DESCRIBE}`);
    const { id, writtenBytes } = await rollBack();
    assert.equal(writtenBytes, 12);
    await inData('echo since > app/conf; echo since > app/pages/second; rm link');
    await succeed('manage', 'delete', backup, '--yes');
    await succeed('restore', id, '--go-back', '--yes');
    assert.equal(await inData(DESCRIBE), await atStop);
    assert.equal(await inData('cat rows other app/late'), 'later\nnewer\nnewer\n');
    assert.ok(await isRunning());
  });
});
