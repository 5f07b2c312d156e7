import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import {
  type HookCommand,
  MAX_OUTPUT_BYTES,
  runHookCommand,
} from '../../../../../src/runtime/hooks/hookCommand';
import { toErrorInfo } from '../../../../../src/core/errors';
import { waitFor } from '../../../../programs/wait';
import { memoryLog } from '../../../../unit/runtime/unattended/fixtures';
import { requireUnixFeature } from '../../../../support/platform';

const PATIENCE = { timeoutMs: 30_000 };
const NODE = basename(process.execPath);
const never = new AbortController().signal;

describe('a hook that is a command', function () {
  this.timeout(60_000);
  let folder: string;
  beforeEach(async () => (folder = await mkdtemp(join(tmpdir(), 'hook-'))));
  afterEach(() => rm(folder, { recursive: true, force: true }));

  const run = async (
    script: string,
    changes: Partial<HookCommand> = {},
    signal: AbortSignal = never,
  ) => {
    const log = memoryLog();
    const hook = {
      command: [process.execPath, '-e', script],
      env: { PATH: process.env.PATH },
      folder,
      timeoutMs: 30_000,
      secrets: [],
      ...changes,
    };
    const failure = await runHookCommand(hook, log, signal).then(
      () => undefined,
      (error: unknown) => toErrorInfo(error),
    );
    return { failure, lines: log.lines };
  };
  const isAlive = (pid: number) => {
    try {
      return process.kill(pid, 0);
    } catch {
      return false;
    }
  };
  const pidIn = (name: string) =>
    waitFor(
      'the hook to run',
      async () => {
        const text = await readFile(join(folder, name), 'utf8').catch(() => '');
        return text === '' ? undefined : Number(text);
      },
      PATIENCE,
    );

  it('gets its arguments as they are, no input, and the folder of the configuration', async () => {
    const script = `
      const input = require('node:fs').readFileSync(0, 'utf8');
      console.log(JSON.stringify([process.argv[1], input, process.cwd()]));`;
    const { failure, lines } = await run('', {
      command: [process.execPath, '-e', script, '$HOME; `id`'],
    });
    assert.equal(failure, undefined);
    const [told] = lines.map((line) => line.replace(`info ${NODE}: `, ''));
    const [argument, input, cwd] = JSON.parse(told ?? '') as string[];
    assert.equal(argument, '$HOME; `id`');
    assert.equal(input, '');
    assert.ok(cwd?.endsWith(folder), cwd);
  });

  it('has secrets redacted from its stdout and stderr', async () => {
    const { lines } = await run(`console.log('one hunter22'); console.error('two hunter22 two')`, {
      secrets: ['hunter22'],
    });
    assert.deepEqual(lines.sort(), [`info ${NODE}: one •••`, `info ${NODE}: two ••• two`]);
  });

  it('may print any amount, and only the beginning is logged', async () => {
    const { failure, lines } = await run(
      `for (let i = 0; i < 20000; i++) console.log('0123456789'.repeat(5))`,
    );
    assert.equal(failure, undefined);
    const bytes = lines.join('\n').length;
    assert.ok(bytes > MAX_OUTPUT_BYTES && bytes < MAX_OUTPUT_BYTES * 1.5, String(bytes));
    assert.match(lines.at(-1) ?? '', /cut off/);
  });

  it('fails with a non-zero exit code, or when it is killed', async () => {
    const three = await run('process.exit(3)');
    assert.equal(three.failure?.code, 'agent.hookFailed');
    assert.ok(three.failure.message.includes(`"${NODE}" ended with exit code 3.`));
    requireUnixFeature('signals');
    const killed = await run('process.kill(process.pid, "SIGKILL")');
    assert.match(killed.failure?.message ?? '', /by SIGKILL/);
  });

  it('names a missing program, but never its arguments', async () => {
    const { failure } = await run('', { command: ['./no-such-hook', 'token=geheim'] });
    assert.equal(failure?.code, 'agent.hookNotStarted');
    assert.match(failure.message, /"no-such-hook" .*ENOENT/);
    assert.ok(!JSON.stringify([failure.message, failure.next]).includes('geheim'));
  });

  /** Starts a grandchild that ignores SIGTERM, and waits itself. */
  const stubborn = `
    const { spawn } = require('node:child_process');
    const { writeFileSync } = require('node:fs');
    const deaf = "process.on('SIGTERM', () => {}); require('node:fs').writeFileSync('deaf', String(process.pid)); setInterval(() => {}, 1000)";
    spawn(process.execPath, ['-e', deaf], { stdio: 'inherit' });
    setInterval(() => {}, 1000);`;

  it('is stopped with all its child processes when it times out', async () => {
    requireUnixFeature('taskkill /T');
    // Leaves time for both programs to start on a busy machine, or there would be nothing to kill.
    const { failure } = await run(stubborn, { timeoutMs: 6_000, graceMs: 200 });
    assert.equal(failure?.code, 'agent.hookTimeout');
    const pid = await pidIn('deaf');
    await waitFor('the grandchild to end', () => (isAlive(pid) ? undefined : true), PATIENCE);
  });

  it('is stopped with all its child processes when cancelled, and is not started after that', async () => {
    requireUnixFeature('taskkill /T');
    const controller = new AbortController();
    const running = run(stubborn, { graceMs: 200 }, controller.signal);
    const pid = await pidIn('deaf');
    controller.abort();
    assert.equal((await running).failure?.code, 'core.cancelled');
    await waitFor('the grandchild to end', () => (isAlive(pid) ? undefined : true), PATIENCE);
    const after = await run('console.log("ran")', {}, controller.signal);
    assert.equal(after.failure?.code, 'core.cancelled');
    assert.deepEqual(after.lines, []);
  });

  it('does not wait for a process that it left running in the background', async () => {
    const { failure } = await run(`
      const { spawn } = require('node:child_process');
      const { writeFileSync } = require('node:fs');
      const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], { stdio: 'inherit', detached: true });
      writeFileSync('left', String(child.pid));
      child.unref();
      console.log('done');`);
    assert.equal(failure, undefined);
    const pid = await pidIn('left');
    assert.ok(isAlive(pid), 'what it left running is its own affair');
    process.kill(pid, 'SIGKILL');
  });
});
