import assert from 'node:assert/strict';
import { cp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { sharedConsul } from '../../programs/consul/shared';
import type { RunningConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { waitFor } from '../../programs/wait';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { startWebhookReceiver, type WebhookReceiver } from './support/webhookReceiver';
import { AGENT_WAIT, type RunningAgent, startAgent } from './support/runningAgent';

const DIST = join(__dirname, '../../../../dist');

describe('The agent when its work is blocked', function () {
  this.timeout(400_000);
  let consul: RunningConsul;
  let receiver: WebhookReceiver;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let program: string;
  let at: CliWorkspace;
  let agent: RunningAgent;

  before(async () => {
    [consul, receiver, folder] = await Promise.all([
      sharedConsul(),
      startWebhookReceiver(),
      temporaryFolder('kept-from-work'),
    ]);
    program = join(folder.path, 'extension-1.0.0');
    await cp(DIST, program, { recursive: true });
    at = new CliWorkspace(join(folder.path, 'place'), { PASS: 'x y z' }, join(program, 'cli.js'));
    await configure({ schedules: [] });
    agent = startAgent(at);
    await agent.waitForOutput(/prod: no schedules/);
    // Deletes the program before the first backup, as an update of the extension does.
    await rm(program, { recursive: true });
  });
  after(async () => {
    await agent.end();
    await receiver.close();
    await folder.remove();
  });

  const configure = (policy: Record<string, unknown>, more: Record<string, unknown> = {}) =>
    at.configure({
      prod: {
        system: 'consul',
        address: consul.address,
        encryption: { passphrase: { env: 'PASS' } },
        policy: { notices: [{ webhook: `${receiver.origin}/told` }], ...policy },
        ...more,
      },
    });
  const schedules = [{ interval: '1d', count: 7 }];
  const problems = async () => {
    const { status, text } = await agent.request('/healthz');
    assert.equal(status, 200, 'a new one could do no better');
    return (JSON.parse(text) as { problems?: unknown[] }).problems ?? [];
  };
  const hasProblem = (expected: unknown) =>
    waitFor(
      JSON.stringify(expected),
      async () =>
        (await problems()).some((one) => JSON.stringify(one) === JSON.stringify(expected)) ||
        undefined,
      AGENT_WAIT,
    );

  it('still backs up, encrypts and notifies after its program folder is deleted, and reports it', async () => {
    await configure({ schedules });
    await agent.waitForOutput(/prod: made prod-\S+ \(\d+ bytes, id \w{26}\)/);
    const told = await receiver.event('/told', 'programGone');
    assert.equal((told['error'] as { code: string }).code, 'agent.programGone');
    await hasProblem({ code: 'agent.programGone' });
    assert.equal(await agent.metric('agent_problem', ''), 1);
    assert.equal(await agent.metric('runs_total', '{cluster="prod",result="done"}'), 1);
    assert.doesNotMatch(agent.output(), /Cannot find module/);
  });

  it('uses the previous settings of a cluster with a typo, and sends a notification', async () => {
    await configure({ schedules }, { adress: 'x' });
    await hasProblem({ cluster: 'prod', code: 'config.invalid' });
    assert.equal(await agent.metric('problem'), 1);
    assert.equal(await agent.metric('backups'), 1, 'its metrics stay');
    const told = await receiver.event('/told', 'failed');
    assert.match(String(told['text']), /adress.* previous configuration\./);
    await configure({ schedules });
    await receiver.event('/told', 'recovered');
  });

  it('reports a missing backup folder until it is back', async () => {
    await rename(at.backupFolder, `${at.backupFolder}.away`);
    agent.child.kill('SIGHUP');
    await hasProblem({ cluster: 'prod', code: 'vault.notMounted' });
    assert.equal(await agent.metric('backups'), 1);
    await rename(`${at.backupFolder}.away`, at.backupFolder);
    agent.child.kill('SIGHUP');
    await waitFor(
      'the backup folder to be there again',
      async () => (await agent.metric('problem')) === 0 || undefined,
      AGENT_WAIT,
    );
  });
});
