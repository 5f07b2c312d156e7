import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RestorePlan } from '../../../src/core/model/plan';
import type { ChangeResult } from '../../../src/core/model/model';
import { type RunningEngine, startEngine } from '../../programs/docker/engine';
import { temporaryFolder } from '../../programs/folders';
import { waitFor } from '../../programs/wait';
import { startShop } from '../../support/swarm/shopWindow';
import { outputSchemas } from './support/outputSchemas';
import { CliWorkspace } from './support/cliWorkspace';
import { followDisasterRecovery, runPrinted } from './support/docsCommands';
import { pauseRecordLabel } from '../../../src/systems/docker/data/pause/pauseRecords';
import { printedBlock } from '../../support/printedCommands';
import { runSuggestedFix, assertReported } from '../agent/support/doctorChecks';
import { startAgent } from '../agent/support/runningAgent';

interface RestoreDocument {
  plan: RestorePlan;
  restored: boolean;
  safetyBackup?: string;
  changes?: ChangeResult[];
}

describe('The command line against a real swarm @repeatable', function () {
  this.timeout(240_000);
  let shop: Awaited<ReturnType<typeof startShop>>;
  let empty: RunningEngine;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  let id: string;

  before(async () => {
    [shop, empty] = await Promise.all([startShop(), startEngine({ hostname: 'node1' })]);
    await empty.importBusybox('shell:1');
    folder = await temporaryFolder('cli-swarm');
    at = new CliWorkspace(folder.path);
    await at.configure({
      prod: { system: 'swarm', host: shop.engine.host },
      next: { system: 'swarm', host: empty.host },
    });
    await writeFile(join(folder.path, 'key'), 'the-new-payload');
  });
  after(async () => {
    await Promise.all([shop.stop(), empty.stop(), folder.remove()]);
  });

  const restore = async (...args: string[]): Promise<RestoreDocument> =>
    (await at.json(['restore', id, ...args])) as RestoreDocument;
  const actions = ({ plan }: RestoreDocument) =>
    Object.fromEntries((plan.changes ?? []).map((c) => [c.id, c.chosen ? c.action : 'out']));

  it('backs up and verifies without mentioning a Raft index', async () => {
    const made = await at.run(['backup', 'prod', '--label', 'all']);
    assert.equal(made.code, 0, made.err);
    assert.match(made.out, /^Backed up "prod": .*\b2 services/m);
    assert.doesNotMatch(made.out, /index/);
    const [newest] = outputSchemas.list.parse(await at.json(['list', 'prod'])).backups;
    assert.ok(newest);
    ({ id } = newest.manifest);
    const verified = await at.run(['verify', id]);
    assert.match(verified.out, /^OK .*\b2 services/);
    assert.doesNotMatch(verified.out, /index/);
  });

  it('shows every file of a volume, each object, and what changed since', async () => {
    const inside = ['run', '--rm', '-v', 'shop_data:/v', '-w', '/v', 'shell:1'];
    const files = await shop.engine.docker(...inside, 'find', '.', '-type', 'f');
    const { found } = (await at.json(['find', id, 'volume/node1/shop_data/'])) as {
      found: { path: string; kind: string }[];
    };
    assert.deepEqual(
      found.filter(({ kind }) => kind === 'file').map(({ path }) => path),
      files
        .trim()
        .split('\n')
        .map((file) => file.replace('./', 'volume/node1/shop_data/'))
        .sort(),
    );
    const first = await at.run(['cat', id, 'volume/node1/shop_data/orders/2026/first.json']);
    assert.equal(first.out, await shop.engine.docker(...inside, 'cat', 'orders/2026/first.json'));
    const services = await at.run(['ls', id, 'service']);
    assert.match(services.out, /^service\/shop_queue +service .*\nservice\/shop_web +service /m);
    const same = await at.run(['diff', id]);
    assert.equal(same.code, 0, same.err + same.out);
    await shop.engine.docker(...inside, 'sh', '-c', 'echo new > orders/new.txt');
    const other = await at.run(['diff', id]);
    assert.equal(other.out, '+ volume/node1/shop_data/orders/new.txt\n');
    await shop.engine.docker(...inside, 'rm', 'orders/new.txt');
  });

  it('restores one file of a volume, and changes no other file', async () => {
    const inside = ['run', '--rm', '-v', 'shop_data:/v', '-w', '/v/orders/2026', 'shell:1'];
    const was = await shop.engine.docker(...inside, 'cat', 'first.json');
    await shop.engine.docker(...inside, 'sh', '-c', 'echo spoilt > first.json; echo new > other');
    const path = 'volume/node1/shop_data/orders/2026/first.json';
    const args = ['restore', id, '--to', 'prod', '--only', path];
    const planned = await at.run([...args, '--dry-run']);
    assert.equal(planned.code, 0, planned.err);
    assert.match(planned.out, /first\.json/);
    assert.equal(await shop.engine.docker(...inside, 'cat', 'first.json'), 'spoilt\n');
    const done = await at.run([...args, '--yes']);
    assert.equal(done.code, 0, done.err);
    assert.equal(await shop.engine.docker(...inside, 'cat', 'first.json'), was);
    assert.equal(await shop.engine.docker(...inside, 'cat', 'other'), 'new\n');
    await shop.engine.docker(...inside, 'rm', 'other');
  });

  it('lists the contents of the swarm, and backs up a selected part', async () => {
    const { out } = await at.run(['ls', 'prod', '--live']);
    assert.match(out, /shop_web .*service\/shop_web/);
    assert.match(out, /volume\/node1\/shop_data/);
    const args = ['backup', 'prod', '--no-part', 'volumes', '--only', 'stack/shop', '--json'];
    const made = await at.run(args);
    assert.equal(made.code, 0, made.err);
    const { manifest } = outputSchemas.create.parse(JSON.parse(made.out)).backup;
    assert.deepEqual(manifest.scope, {
      parts: ['definitions', 'dumps', 'images'],
      only: [{ kind: 'stack', name: 'shop' }],
    });
  });

  it('compares a service in the backup with the current service', async () => {
    const compare = () => at.run(['diff', id, '--only', 'service/shop_queue']);
    const same = await compare();
    assert.equal(same.code, 0, same.err);
    await shop.engine.docker('service', 'update', '-d', '--env-add', 'NEW=1', 'shop_queue');
    const other = await compare();
    assert.equal(other.code, 1, other.err);
    assert.match(other.out, /^~ service\/shop_queue\n[^]*^\+.*NEW/m);
    await shop.engine.docker('service', 'update', '-d', '--env-rm', 'NEW', 'shop_queue');
    const gone = await at.run(['diff', id, '--only', 'service/shop_queue', '--to', 'next']);
    assert.notEqual(gone.code, 0);
  });

  it('plans a restore onto an engine outside a swarm, and names the options it needs', async () => {
    const blocked = await at.run(['restore', id, '--to', 'next', '--dry-run']);
    assert.equal(blocked.code, 3, blocked.err);
    assert.match(blocked.out, /BLOCKED: .* is in no swarm .*\[swarm\.notInSwarm\]/);
    assert.match(blocked.out, /--answer initSwarm=/);
    const dry = await at.run([
      'restore',
      id,
      '--to',
      'next',
      '--dry-run',
      '--init-swarm',
      empty.address,
      '--json',
    ]);
    // The dry run exits with the code that the restore would, because a secret is missing.
    assert.equal(dry.code, 3, dry.err);
    const plan = JSON.parse(dry.out) as RestoreDocument;
    const planned = actions(plan);
    assert.equal(planned['volume/node1/shop_data'], 'create');
    assert.equal(planned['secret/shop_key'], 'cannot');
    assert.equal(plan.restored, false);
    const text = await at.run([
      'restore',
      id,
      '--to',
      'next',
      '--dry-run',
      '--init-swarm',
      empty.address,
    ]);
    assert.match(text.out, /--secret shop_key=FILE/);
    // Output that is no terminal is not wrapped, and only some engines lack restic's image.
    assert.deepEqual(
      text.out.split('\n').filter((line) => line.length > 100 && !line.includes('lacks the image')),
      [],
    );
  });

  it('restores with a secret from a file, and a second run has nothing to do', async () => {
    const restoreAll = printedBlock('docs/swarm.md', 'Restore into a new swarm', {
      'prod --to new': `${id} --to next`,
      '10.0.0.7': `${empty.address} --secret shop_key=key`,
    });
    const shown = await runPrinted(at, [restoreAll]);
    assert.match(shown, /^Restored "next"/m);
    assert.ok(!shown.includes('the-new-payload'));
    const services = await empty.docker('service', 'ls', '--format', '{{.Name}}');
    assert.deepEqual(services.trim().split('\n').sort(), ['shop_queue', 'shop_web']);
    const read = [
      'run',
      '--rm',
      '-v',
      'shop_data:/v',
      'shell:1',
      'cat',
      '/v/orders/2026/first.json',
    ];
    assert.equal((await empty.docker(...read)).trim(), 'one');

    const again = await at.run(['restore', id, '--to', 'next', '--yes', '--json']);
    assert.equal(again.code, 0, again.err);
    const document = JSON.parse(again.out) as RestoreDocument;
    assert.deepEqual(
      Object.entries(actions(document)).filter(([, action]) => action !== 'leave'),
      [],
    );
    const told = await at.run(['restore', id, '--to', 'next', '--yes']);
    assert.match(told.out, /Nothing to do/);
  });

  it('skips a conflict, and restores the object under a new name on request', async () => {
    const { docker } = empty;
    await docker('service', 'update', '-d', '--env-add', 'LOCAL=1', 'shop_queue');
    const skipped = await at.run(['restore', id, '--to', 'next', '--dry-run', '--json']);
    const skip = JSON.parse(skipped.out) as RestoreDocument;
    assert.equal(actions(skip)['service/shop_queue'], 'conflict');
    const only = ['--only', 'service/shop_queue', '--conflict', 'rename'];
    const renamed = await restore(
      '--to',
      'next',
      '--yes',
      ...only,
      '--rename',
      'service/shop_queue=queue_before',
    );
    assert.equal(renamed.restored, true);
    assert.deepEqual(
      renamed.changes?.map(({ id: changed, result }) => [changed, result]),
      [['service/shop_queue', 'done']],
    );
    assert.ok(renamed.safetyBackup === undefined || renamed.safetyBackup.length === 26);
    const services = await docker('service', 'ls', '--format', '{{.Name}}');
    assert.ok(services.includes('queue_before') && services.includes('shop_queue'));
    const env = await docker('service', 'inspect', 'shop_queue');
    assert.match(env, /LOCAL=1/);
  });

  it('reports a container that a crash left paused, with the command that resumes it @once', async () => {
    const own = new CliWorkspace(join(folder.path, 'crashed'));
    await own.configure({
      prod: { system: 'swarm', host: empty.host, policy: { manualCount: 3 } },
    });
    const agent = startAgent(own);
    try {
      const container = await empty.docker(
        'run',
        '-d',
        '--network=none',
        '--name=left',
        'shell:1',
        'sleep',
        '600',
      );
      await agent.waitForOutput(/prod: no schedules/);
      await assertReported(own, agent, { leftovers: 'ok' });
      const since = new Date(0).toISOString();
      const label = pauseRecordLabel({
        since,
        until: since,
        containers: [{ id: container.trim(), name: 'left' }],
      });
      await empty.docker(
        'create',
        '--label',
        Object.entries(label).flat().join('='),
        'shell:1',
        'true',
      );
      await empty.docker('pause', 'left');
      await runSuggestedFix(
        own,
        (await assertReported(own, agent, { leftovers: 'bad' }))('leftovers'),
      );
      assert.match(await empty.docker('inspect', '-f', '{{.State.Status}}', 'left'), /running/);
    } finally {
      await agent.end('SIGKILL');
      await empty.docker('rm', '-f', 'left');
    }
  });

  it('refuses a stack that is not in the backup, and finds nothing to resume', async () => {
    const args = ['restore', id, '--to', 'next', '--yes', '--only', 'stack/shopp'];
    assert.equal((await at.run(args)).code, 2);
    const resumed = await at.run(['repair', 'next', '--clean-up']);
    assert.deepEqual([resumed.code, resumed.out], [0, '']);
    // Tasks of the restore may still be starting.
    const recovered = async () => (await at.run(['repair', 'next'])).out;
    const isHealthy = async () => !(await recovered()).includes('Follow the steps') || undefined;
    await waitFor('the swarm at full strength', isHealthy, { timeoutMs: 120_000, everyMs: 500 });
  });

  it('restores with the commands of docs/disaster-recovery.md', async () => {
    const { docker, host } = shop.engine;
    const inside = ['run', '--rm', '-v', 'page:/v', 'shell:1'];
    await docker(...inside, 'sh', '-c', 'echo kept > /v/file');
    await followDisasterRecovery({
      folder: join(folder.path, 'page'),
      cluster: { system: 'swarm', host },
      copies: join(folder.path, 'copies'),
      lose: () => docker('volume', 'rm', 'page'),
      assertRestored: async () => {
        assert.equal(await docker(...inside, 'cat', '/v/file'), 'kept\n');
      },
    });
  });
});
