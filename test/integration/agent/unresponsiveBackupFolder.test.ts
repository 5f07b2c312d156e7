import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sharedConsul } from '../../programs/consul/shared';
import type { RunningConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { waitFor } from '../../programs/wait';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { startWebhookReceiver, type WebhookReceiver } from './support/webhookReceiver';
import { AGENT_WAIT, type RunningAgent, startAgent } from './support/runningAgent';

/** Far more than the threads for file calls. */
const CLUSTERS = 100;

describe('The agent whose backup folder stops responding', function () {
  this.timeout(400_000);
  let consul: RunningConsul;
  let receiver: WebhookReceiver;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let agent: RunningAgent | undefined;
  let dead: string;

  before(async () => {
    [consul, receiver, folder] = await Promise.all([
      sharedConsul(),
      startWebhookReceiver(),
      temporaryFolder('silent-vault'),
    ]);
    at = new CliWorkspace(join(folder.path, 'place'));
    dead = join(folder.path, 'dead');
  });
  after(async () => {
    await agent?.end('SIGKILL');
    await receiver.close();
    await folder.remove();
  });

  /**
   * Writes a script that makes all calls into the backup folder hang while a marker file exists, as on a share whose
   * server has died. Each call appends a byte to that file.
   */
  async function writeHangScript(): Promise<string> {
    const script = join(folder.path, 'hangs.cjs');
    await writeFile(
      script,
      `const fs = require('node:fs');
       const { appendFileSync, existsSync, promises } = fs;
       const isDead = (path) => String(path).startsWith(${JSON.stringify(at.backupFolder)}) && existsSync(${JSON.stringify(dead)});
       const hang = async (path) => {
         if (isDead(path)) appendFileSync(${JSON.stringify(dead)}, '.');
         while (isDead(path)) await new Promise((resolve) => setTimeout(resolve, 100));
       };
       for (const [name, call] of Object.entries(promises)) {
         if (typeof call !== 'function') continue;
         promises[name] = (path, ...rest) => hang(path).then(() => call.call(promises, path, ...rest));
       }`,
    );
    return `--require=${script}`;
  }

  const problems = async () => {
    const { text } = (await agent?.request('/healthz')) ?? { text: '{}' };
    return (JSON.parse(text) as { problems?: { code: string }[] }).problems ?? [];
  };
  const silent = (count: number) =>
    waitFor(
      `${count} silent clusters`,
      async () =>
        (await problems()).filter(({ code }) => code === 'agent.vaultSilent').length === count ||
        undefined,
      AGENT_WAIT,
    );

  it('reports the problem for every cluster, also at startup, and continues when it responds', async () => {
    const policy = {
      schedules: [{ interval: '1d', count: 3 }],
      notices: [{ webhook: `${receiver.origin}/told` }],
    };
    const entry = { system: 'consul', address: consul.address, policy };
    const names = Array.from({ length: CLUSTERS }, (_, i) => `c${i}`);
    await at.configure(Object.fromEntries(names.map((name) => [name, entry])));
    await writeFile(dead, '');
    agent = startAgent(at, { env: { NODE_OPTIONS: await writeHangScript() } });
    await silent(CLUSTERS);
    assert.equal(await agent.metric('problem', '{cluster="c0"}'), 1);
    const told = await receiver.event('/told', 'failed');
    assert.equal((told['error'] as { code: string }).code, 'agent.vaultSilent');
    assert.match(agent.output(), /has a problem with "c0": .* did not respond within/);
    assert.equal(await readFile(dead, 'utf8'), '.', 'one call hangs, and keeps one thread');
    await rm(dead);
    await silent(0);
    const first = '{cluster="c0",result="done"}';
    await waitFor(
      'a backup',
      async () => (await agent?.metric('runs_total', first)) === 1 || undefined,
      AGENT_WAIT,
    );
  });
});
