import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { sharedConsul } from '../../programs/consul/shared';
import type { RunningConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { waitFor } from '../../programs/wait';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { AGENT_WAIT, type RunningAgent, startAgent } from './support/runningAgent';

/** Three times as many as Node has threads for files. */
const HANGING = 12;

describe('The agent with unresponsive network shares', function () {
  this.timeout(400_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let agent: RunningAgent | undefined;

  before(async () => {
    consul = await sharedConsul();
    folder = await temporaryFolder('dead-shares');
    at = new CliWorkspace(join(folder.path, 'place'));
  });
  after(async () => {
    await agent?.end('SIGKILL');
    await folder.remove();
  });

  /** Starts an agent that makes backups, and then makes its file calls hang. */
  async function hangingAgent(name: string): Promise<RunningAgent> {
    // Opening a pipe without a writer hangs like a dead share.
    const pipe = join(folder.path, name);
    await promisify(execFile)('mkfifo', [pipe]);
    const hang = `${pipe}.cjs`;
    await writeFile(
      hang,
      `const { existsSync, open, writeFileSync } = require('node:fs');
       const look = setInterval(() => {
         if (!existsSync(${JSON.stringify(`${pipe}.now`)})) return;
         clearInterval(look);
         for (let i = 0; i < ${HANGING}; i++) open(${JSON.stringify(pipe)}, 'r', () => undefined);
         writeFileSync(${JSON.stringify(`${pipe}.hanging`)}, '');
       }, 20);`,
    );
    const policy = { schedules: [{ interval: '1s', count: 3 }] };
    await at.configure({ prod: { system: 'consul', address: consul.address, policy } });
    const running = startAgent(at, { env: { NODE_OPTIONS: `--require=${hang}` } });
    agent = running;
    await waitFor('a backup', async () => (await done(running)) > 0 || undefined, AGENT_WAIT);
    await writeFile(`${pipe}.now`, '');
    await waitFor('calls that hang', () => existsSync(`${pipe}.hanging`) || undefined, AGENT_WAIT);
    return running;
  }

  const done = async (running: RunningAgent): Promise<number> =>
    (await running.metric('runs_total', '{cluster="prod",result="done"}')) ?? 0;

  it('keeps working while more file calls hang than Node has threads, and still stops on request', async () => {
    const running = await hangingAgent('first');
    const before = await done(running);
    // One backup may have been at its last step, needing no more file calls.
    const more = async () => (await done(running)) > before + 2 || undefined;
    await waitFor('further backups', more, AGENT_WAIT);
    assert.equal(running.child.exitCode, null);
    await assertEndsWithSignal('SIGKILL', running, () => undefined);
    assert.match(running.output(), /A file operation does not respond.*been 0/);
  });

  it('also stops on a repeated signal', async () => {
    const running = await hangingAgent('second');
    await assertEndsWithSignal('SIGTERM', running, () => running.child.kill('SIGTERM'));
  });

  /** Stops an agent, repeats an action until it exits, and asserts which signal ended it. */
  async function assertEndsWithSignal(
    signal: NodeJS.Signals,
    { child }: RunningAgent,
    again: () => void,
  ): Promise<void> {
    child.kill('SIGTERM');
    const isGone = () => {
      again();
      return child.signalCode !== null || child.exitCode !== null || undefined;
    };
    await waitFor('its end', isGone, { ...AGENT_WAIT, everyMs: 500 });
    assert.equal(child.signalCode, signal);
  }
});
