import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runProgram } from '../../../../../src/host/programs/runProgram';
import { requireUnixFeature } from '../../../../support/platform';

const runScript = (script: string, options?: Parameters<typeof runProgram>[2]) =>
  runProgram(process.execPath, ['-e', script, 'hunter22'], options);

/** Prints the ID of a process that outlives the program, and has these pipes of it. */
const leaveBehind = (stdout: 'inherit' | 'ignore') => `
  const options = { stdio: ['ignore', '${stdout}', 'inherit'], detached: true };
  const left = child_process.spawn(process.execPath, ['-e', 'setTimeout(() => {}, 90000)'], options);
  left.unref();
  console.log(left.pid);`;

describe('running a program', function () {
  this.timeout(60_000);

  it('passes the input and only the given variables, and returns the output as it is', async () => {
    const script = `console.log(fs.readFileSync(0, 'utf8'), process.env.A, process.env.HOME)`;
    const { stdout, failure } = await runScript(script, { input: 'in', env: { A: 'a' } });
    assert.deepEqual([stdout, failure], ['in a undefined\n', undefined]);
  });

  it('says why it failed, without its arguments or output', async () => {
    const failed = await runScript(`console.error('hunter22'); process.exit(3)`);
    assert.deepEqual([failed.failure, failed.stderr], ['ended with exit code 3', 'hunter22\n']);
    const endless = await runScript(`console.log('x'.repeat(2 << 20))`, { maxOutputMiB: 1 });
    assert.equal(endless.failure, 'printed more than 1 MiB');
    const invalid = await runProgram(process.execPath, ['hunter22\0']);
    assert.equal(invalid.failure, 'could not be started (EINVAL)');
    for (const program of ['./no-such-program', 'no-such-program']) {
      const missing = await runProgram(program, ['hunter22'], { input: 'in' });
      assert.equal(missing.failure, 'could not be started (ENOENT)');
    }
  });

  it('can be cancelled', async () => {
    const controller = new AbortController();
    const running = runScript('setTimeout(() => {}, 90000)', { signal: controller.signal });
    setTimeout(() => controller.abort(), 300);
    await assert.rejects(running, { code: 'core.cancelled' });
  });

  it('does not wait for a process that keeps its error output open', async () => {
    const { stdout, failure } = await runScript(leaveBehind('ignore'));
    process.kill(parseInt(stdout, 10));
    assert.equal(failure, undefined);
  });

  it('ends in time although a process keeps its output open', async () => {
    const { stdout, failure } = await runScript(leaveBehind('inherit'), { timeoutMs: 5000 });
    process.kill(parseInt(stdout, 10));
    assert.equal(failure, 'did not finish within 5 seconds');
  });

  it('works after the working folder was deleted', async () => {
    requireUnixFeature('deleting a folder that is in use');
    const before = process.cwd();
    const folder = await mkdtemp(join(tmpdir(), 'gone-'));
    process.chdir(folder);
    try {
      await rm(folder, { recursive: true });
      assert.equal((await runScript('')).failure, undefined);
    } finally {
      process.chdir(before);
    }
  });
});
