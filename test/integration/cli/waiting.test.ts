import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { backupFolderOptions } from '../../../src/runtime/storage/backupFolderOptions';
import type { RunningConsul } from '../../programs/consul/server';
import { sharedConsul } from '../../programs/consul/shared';
import { temporaryFolder } from '../../programs/folders';
import { waitFor } from '../../programs/wait';
import { type FaultProxy, startFaultProxy } from '../../support/faultProxy';
import { CliWorkspace } from './support/cliWorkspace';
import { onTerminal } from './support/onTerminal';

const WAITING = /Waiting for the (scheduled )?backup of \\?"prod/g;
const KEY = '/v1/kv/waiting/release';
const ignore = () => undefined;
const log = { debug: ignore, info: ignore, warn: ignore, error: ignore };
const made = z.object({
  backup: z.object({ path: z.string(), manifest: z.object({ id: z.string() }) }),
});

describe('A command that meets other work on its cluster', function () {
  this.timeout(180_000);
  let consul: RunningConsul;
  let proxy: FaultProxy;
  let root: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let count = 0;

  before(async () => {
    [consul, root] = await Promise.all([sharedConsul(), temporaryFolder('waiting')]);
    proxy = await startFaultProxy(consul.address);
  });
  after(() => Promise.all([proxy.close(), root.remove()]));
  beforeEach(async () => {
    proxy.inject(undefined);
    at = new CliWorkspace(join(root.path, String(++count)));
    await configure();
  });

  const configure = (more = {}) =>
    at.configure({ prod: { system: 'consul', address: proxy.address, ...more } });
  const setRelease = (body: string) => consul.request('PUT', KEY, { body });
  const release = async () => String((await consul.request('GET', `${KEY}?raw`)).body);
  const backUp = async () => made.parse(await at.json(['backup', 'prod'])).backup;
  const lockFor = (purpose: string) =>
    openBackupFolder(backupFolderOptions(at.backupFolder, log)).lock('prod', purpose);

  /** Starts a command, and returns once it says that it waits. */
  async function startWaiting(...args: string[]) {
    const running = at.start(args);
    await new Promise((resolve, reject) => {
      running.child.stderr?.on('data', (text: string) => text.match(WAITING) && resolve(text));
      void running.result.then(({ err }) => reject(new Error(`It did not wait: ${err}`)));
    });
    return running;
  }

  it('waits for a backup, and says so once, also with --quiet and --json', async () => {
    const lock = await lockFor('scheduled backup');
    const runs = await Promise.all([
      startWaiting('backup', 'prod', '--quiet'),
      startWaiting('backup', 'prod', '--json'),
    ]).finally(() => lock.release());
    const [quiet, json] = await Promise.all([runs[0].result, runs[1].result]);
    for (const { code, err } of [quiet, json]) {
      assert.equal(code, 0, err);
      assert.equal(err.match(WAITING)?.length, 1, err);
    }
    assert.match(quiet.out, /^\w{26}\n$/);
    made.parse(JSON.parse(json.out));
    assert.partialDeepStrictEqual(JSON.parse(json.err), { type: 'log', level: 'info' });
  });

  it('changes nothing if it is cancelled while it waits', async () => {
    await setRelease('good');
    await backUp();
    await setRelease('bad');
    const before = await at.backupFolderFiles();
    const lock = await lockFor('backup');
    try {
      for (const line of ['backup prod', 'restore prod --yes', 'undo prod now --yes']) {
        const pressed = await onTerminal(at, `exec cluster-backup ${line}`, [[/Ctrl\+C/, '\x03']]);
        assert.equal(pressed.code, 130, pressed.text);
      }
      assert.equal(lock.signal.aborted, false);
    } finally {
      await lock.release();
    }
    assert.deepEqual([await at.backupFolderFiles(), await release()], [before, 'bad']);
  });

  it('restores the backup that was the newest when it started, and plans after the wait', async () => {
    await setRelease('good');
    const good = await backUp();
    await setRelease('bad');
    const lock = await lockFor('backup');
    const restore = await startWaiting('restore', 'prod', '--yes').catch(async (error: unknown) => {
      await lock.release();
      throw error;
    });
    let printed = '';
    restore.child.stdout?.on('data', (text: string) => (printed += text));
    restore.child.kill('SIGSTOP');
    try {
      await lock.release();
      await backUp();
      assert.equal(printed, '');
    } finally {
      restore.child.kill('SIGCONT');
    }
    const { code, err } = await restore.result;
    assert.equal(code, 0, err);
    assert.ok(err.includes(`Using backup ${good.manifest.id}`), err);
    assert.equal(await release(), 'good');
  });

  it('restores no other backup if its own was deleted while it waited', async () => {
    await setRelease('older');
    await backUp();
    await setRelease('good');
    const { path } = await backUp();
    await setRelease('bad');
    const lock = await lockFor('backup');
    const restore = await startWaiting('restore', 'prod', '--yes')
      .then(async (running) => {
        await Promise.all([rm(path), rm(`${path}.manifest.json`)]);
        return running;
      })
      .finally(() => lock.release());
    const { code, err } = await restore.result;
    assert.notEqual(code, 0, err);
    assert.equal(await release(), 'bad');
  });

  it('waits for a backup that begins while the user reads the plan', async () => {
    await setRelease('good');
    await backUp();
    await setRelease('bad');
    let lock: Awaited<ReturnType<typeof lockFor>> | undefined;
    const { code, text } = await onTerminal(at, 'cluster-backup restore prod', [
      [/to confirm: /, 'prod', async () => (lock = await lockFor('backup'))],
      [/Ctrl\+C/, '', async () => lock?.release()],
    ]).finally(() => lock?.release());
    assert.equal(code, 0, text);
    assert.equal(await release(), 'good');
  });

  it('takes over from a backup that is killed while it waits', async () => {
    proxy.inject({ kind: 'stall', after: 100 }, { when: (_, path) => path.includes('/snapshot') });
    const first = at.start(['backup', 'prod']);
    const second = await waitFor(
      'a partial file',
      async () => (await at.backupFolderFiles()).find((name) => name.includes('.partial')),
      { timeoutMs: 60_000 },
    )
      .then(() => startWaiting('backup', 'prod'))
      .finally(() => {
        proxy.inject(undefined);
        first.child.kill('SIGKILL');
      });
    const { code, err } = await second.result;
    assert.equal(code, 0, err);
    assert.equal((await at.backupFolderFiles()).length, 2);
  });

  it('does not wait for a restore, and shows a plan without waiting', async () => {
    await backUp();
    const restoring = await lockFor('restore');
    try {
      for (const line of ['backup prod', 'restore prod --yes']) {
        const { code, err } = await at.run(line.split(' '));
        assert.equal(code, 3, err);
        assert.match(err, /a restore is running on the machine .*\. \[vault\.locked\]/);
      }
    } finally {
      await restoring.release();
    }
    const backingUp = await lockFor('backup');
    await at.json(['restore', 'prod', '--dry-run']).finally(() => backingUp.release());
  });

  it('leaves its prune to the next backup if other work has taken the lock', async () => {
    await configure({ copies: [join(at.folder, 'copies')], policy: { keepManual: 1 } });
    await backUp();
    const { child, result } = at.start(['backup', 'prod']);
    // The result is printed before the copy, and so long before the prune.
    await once(child.stdout ?? assert.fail(), 'data');
    child.kill('SIGSTOP');
    const lock = await lockFor('restore').finally(() => child.kill('SIGCONT'));
    const { code, err } = await result.finally(() => lock.release());
    assert.equal(code, 0, err);
    assert.match(err, /deleted after the next backup/);
  });
});
