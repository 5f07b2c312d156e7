import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { ChangeResult, RestoreChoices } from '../../../../src/core/model/model';
import type { RunningEngine } from '../../../programs/docker/engine';
import { waitFor } from '../../../programs/wait';
import { engineRequest } from '../../../support/swarm/engineApi';
import { countRunningTasks, inVolume, specOf, untilRunning } from '../support/adapterFixture';
import { sharedSwarm } from '../support/sharedSwarm';
import { changeOf, SwarmFixture, wipeEngine } from '../support/swarmFixture';
import { CliWorkspace } from '../../cli/support/cliWorkspace';

const REPLACE: RestoreChoices = { conflict: 'replace' };
const STACK = ['--label', 'com.docker.stack.namespace=shop'];
const DATA = ['--mount', 'source=data,target=/data'];
const IDLE = 'exec sleep 100000';
/** The ways in which people define a migration. */
const MIGRATIONS = {
  job: ['--mode', 'replicated-job'],
  everywhere: ['--mode', 'global-job'],
  never: ['--restart-condition', 'none'],
  retried: ['--restart-condition', 'on-failure'],
};

interface ListedTask {
  Status: { State: string };
}

const until = <T>(subject: string, check: () => Promise<T | undefined>) =>
  waitFor(subject, check, { timeoutMs: 60_000 });

describe('Docker Swarm: which services a restore starts', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let site: SwarmFixture;

  before(async () => {
    site = await SwarmFixture.make();
    engine = await sharedSwarm('alpha');
  });
  after(async () => {
    await wipeEngine(engine);
    await site.remove();
  });
  beforeEach(() => wipeEngine(engine));

  const QUIET = ['--detach', '--no-resolve-image', '--stop-signal', 'SIGKILL'];
  const create = (name: string, options: string[], script = IDLE) =>
    engine.docker(
      ...['service', 'create', ...QUIET, '--name', name, ...options],
      ...['shell:1', 'sh', '-c', script],
    );
  const statesOf = async (service: string) => {
    const filters = encodeURIComponent(JSON.stringify({ service: [service] }));
    const tasks = await engineRequest(engine.socket, 'GET', `/tasks?filters=${filters}`);
    return (tasks as ListedTask[]).map(({ Status }) => Status.State);
  };
  const untilFinished = (service: string) =>
    until(`${service} to finish`, async () => {
      const states = await statesOf(service);
      return (states.length > 0 && states.every((state) => state === 'complete')) || undefined;
    });
  const runs = async () => (await inVolume(engine, 'data', 'sort runs')).trim().split('\n');
  const problemsIn = (results: ChangeResult[]) => results.flatMap(({ warning }) => warning ?? []);
  /** Runs the command that a result prints for a service without tasks. */
  const startAsPrinted = async (results: ChangeResult[], service: string) => {
    const { message = '' } = results.find(({ id }) => id === `service/${service}`) ?? {};
    const words = /To start it: docker (.*)$/.exec(message)?.[1]?.match(/'[^']*'|\S+/g) ?? [];
    await engine.docker(...words.map((word) => word.replaceAll("'", '')), '--detach');
  };

  it('runs nothing again that had finished, unless the user asks for that', async () => {
    const names = Object.keys(MIGRATIONS).sort();
    await create('web', [...DATA, '--restart-condition', 'none']);
    for (const [name, options] of Object.entries(MIGRATIONS))
      await create(name, [...DATA, ...options], `echo ${name} >> /data/runs`);
    for (const name of names) await untilFinished(name);
    await untilRunning(engine, 'web', 1);
    await inVolume(engine, 'data', 'echo right > prices');
    const ref = await site.backUp(engine);

    for (const name of ['alpha/data/prices', 'alpha/data']) {
      await inVolume(engine, 'data', 'echo wrong > prices');
      const choices = { ...REPLACE, only: [{ kind: 'volume', name }] };
      assert.deepEqual(problemsIn(await site.restore(ref, engine, { choices })), []);
      assert.equal(await inVolume(engine, 'data', 'cat prices'), 'right\n');
      assert.deepEqual(await runs(), names);
    }

    await wipeEngine(engine);
    const results = await site.restore(ref, engine);
    assert.deepEqual(problemsIn(results), []);
    assert.equal(await countRunningTasks(engine, 'web'), 1);
    for (const name of names) assert.deepEqual(await statesOf(name), [], name);
    assert.deepEqual(await runs(), names);
    const later = await site.plan(await site.backUp(engine), engine);
    for (const plan of [later, await site.plan(ref, engine)])
      assert.deepEqual(new Set(plan.changes?.map(({ action }) => action)), new Set(['leave']));

    for (const name of ['job', 'everywhere']) {
      await startAsPrinted(results, name);
      await untilFinished(name);
    }
    assert.deepEqual(await runs(), [...names, 'everywhere', 'job'].sort());
    await inVolume(engine, 'data', 'rm runs');
    const only = [{ kind: 'service', name: '' }];
    const choices = { only, answers: { runFinished: 'yes' } };
    assert.deepEqual(problemsIn(await site.restore(ref, engine, { choices })), []);
    assert.deepEqual(await runs(), names);
  });

  it('stops a migration of the bad release that still runs, and does not run the old one', async () => {
    await create('shop_web', [...STACK, ...DATA]);
    await create('shop_job', [...STACK, ...DATA, ...MIGRATIONS.job], 'echo good >> /data/runs');
    await untilFinished('shop_job');
    const ref = await site.backUp(engine);
    const script = "sh -c 'while :; do echo bad >> /data/runs; sleep 0.2; done'";
    await engine.docker('service', 'update', '--detach', '--args', script, 'shop_job');
    await until('the bad migration', async () => (await runs()).includes('bad') || undefined);

    assert.deepEqual(problemsIn(await site.restore(ref, engine, { choices: REPLACE })), []);
    assert.equal(await countRunningTasks(engine, 'shop_job'), 0);
    assert.deepEqual(await runs(), ['good']);
  });

  it('starts a service that is never restarted, although it has run with that spec before', async () => {
    const options = [...STACK, ...DATA, ...MIGRATIONS.never, '--env', 'RELEASE=good'];
    await create('shop_web', options);
    await create('shop_seed', options, 'echo $RELEASE >> /data/runs');
    await untilFinished('shop_seed');
    await untilRunning(engine, 'shop_web', 1);
    const ref = await site.backUp(engine);
    for (const name of ['shop_web', 'shop_seed'])
      await engine.docker('service', 'update', '--detach', '--env-add', 'RELEASE=bad', name);
    await until('the bad seed', async () => (await runs()).includes('bad') || undefined);
    await untilFinished('shop_seed');
    await until('the bad web', async () => {
      const states = (await statesOf('shop_web')).sort();
      return states.join() === 'running,shutdown' || undefined;
    });

    const results = await site.restore(ref, engine, { choices: REPLACE });
    assert.equal(await countRunningTasks(engine, 'shop_web'), 1);
    assert.deepEqual(await runs(), ['good']);
    await startAsPrinted(results, 'shop_seed');
    await until('the second run', async () => (await runs()).length === 2 || undefined);
  });

  it('creates a volume again that only a finished job has used', async () => {
    await create('job', [...DATA, ...MIGRATIONS.job], 'echo job >> /data/runs');
    await untilFinished('job');
    const ref = await site.backUp(engine);
    await wipeEngine(engine);
    await engine.docker('volume', 'create', '--label', 'release=bad', 'data');
    await create('job', [...DATA, ...MIGRATIONS.job], 'echo job >> /data/runs');
    await untilFinished('job');

    assert.deepEqual(problemsIn(await site.restore(ref, engine, { choices: REPLACE })), []);
    assert.doesNotMatch(await engine.docker('volume', 'inspect', 'data'), /release/);
    assert.deepEqual(await runs(), ['job']);
  });

  it('never starts the bad release on the restored data, wherever the restore is cancelled', async () => {
    const script = `echo $RELEASE >> /data/runs; ${IDLE}`;
    await create('shop_web', [...STACK, ...DATA, '--env', 'RELEASE=good'], script);
    await untilRunning(engine, 'shop_web', 1);
    const ref = await site.backUp(engine);
    for (const step of ['Restoring service/shop_web', 'Waiting for services']) {
      await engine.docker('service', 'update', '--detach', '--env-add', 'RELEASE=bad', 'shop_web');
      await until('the bad release', async () => (await runs()).includes('bad') || undefined);
      const cancel = new AbortController();
      const progress = ({ phase }: { phase: string }) => {
        if (phase.startsWith(step)) cancel.abort();
      };
      const given = { choices: REPLACE, signal: cancel.signal, progress };
      await site.restore(ref, engine, given).catch(() => undefined);
      assert.ok(cancel.signal.aborted, step);
      await site.resume(engine);

      const { Mode, TaskTemplate } = await specOf(engine, 'shop_web');
      const state = JSON.stringify([Mode, TaskTemplate]);
      assert.match(state, /"Replicas":0|RELEASE=good/, step);
      assert.ok(!(await runs()).includes('bad'), step);
      if (state.includes('"Replicas":0')) await site.restore(ref, engine, { choices: REPLACE });
      await untilRunning(engine, 'shop_web', 1);
    }
  });

  it('finishes a rollback that was killed after a deletion, and goes back to the state before it', async () => {
    const cli = new CliWorkspace(join(site.folder, 'killed'));
    const run = async (line: string, exitCode = 0) => {
      const { code, out, err } = await cli.run(line.split(' '));
      assert.equal(code, exitCode, out + err);
      return out + err;
    };
    const services = () => engine.docker('service', 'ls', '--format', '{{.Name}}');
    await cli.configure({ prod: { system: 'swarm', host: engine.host } });
    const slowCheck = ['--health-cmd', 'true', '--health-interval', '3s'];
    await create('shop_web', [...STACK, ...DATA, ...slowCheck]);
    await create('shop_mailer', STACK);
    await untilRunning(engine, 'shop_web', 1);
    await inVolume(engine, 'data', 'echo good > runs');
    await run('backup prod --no-part images --quiet', 0);
    await engine.docker(
      'service',
      'update',
      '--detach',
      '--label-add',
      'release=bad',
      'shop_mailer',
    );
    await create('shop_sweeper', STACK);
    await inVolume(engine, 'data', 'echo bad > runs');

    const { child, result } = cli.start('restore prod --conflict replace --yes'.split(' '));
    await until('the new task', async () => {
      const isStarting = (await statesOf('shop_web')).includes('starting');
      return (isStarting && !(await services()).includes('sweeper')) || undefined;
    });
    child.kill('SIGKILL');
    await result;
    assert.doesNotMatch(await run('repair prod', 4), /forceNewCluster|sweeper/);
    await engine.docker('service', 'rm', 'shop_mailer');
    const finished = await run('repair prod --finish --yes');

    const [goBack = ''] = /restore \w+ --go-back/.exec(finished) ?? [];
    await run(`${goBack} --yes`);
    assert.deepEqual(await runs(), ['bad']);
    assert.match(await services(), /shop_sweeper/);
  });

  it('keeps services at zero replicas, also through a later restore of their data', async () => {
    await create('shop_web', [...STACK, ...DATA]);
    await create('shop_mailer', [...STACK, ...DATA]);
    await create('shop_agent', [...STACK, ...DATA, '--mode', 'global']);
    await untilRunning(engine, 'shop_web', 1);
    await inVolume(engine, 'data', 'echo right > prices');
    const ref = await site.backUp(engine);
    await wipeEngine(engine);

    const answering = (withoutContainers: string) => ({
      choices: { answers: { withoutContainers } },
    });
    assert.equal((await site.plan(ref, engine, answering('mialer'))).possible, false);
    const results = await site.restore(ref, engine, answering('mailer,shop_agent'));
    assert.deepEqual(problemsIn(results), []);
    const again = await site.plan(ref, engine, answering('mailer,shop_agent'));
    assert.equal(changeOf(again, 'service/shop_agent').action, 'leave');
    await inVolume(engine, 'data', 'echo wrong > prices');
    const only = [{ kind: 'volume', name: 'data' }];
    await site.restore(ref, engine, { choices: { ...REPLACE, only } });
    assert.equal(await countRunningTasks(engine, 'shop_web'), 1);
    for (const name of ['shop_mailer', 'shop_agent']) {
      assert.deepEqual(await statesOf(name), [], name);
      await startAsPrinted(results, name);
      await untilRunning(engine, name, 1);
    }
  });

  it('gives a service the value of a secret that was created again with another one', async () => {
    const deploy = async (value: string) => {
      await wipeEngine(engine);
      const secret = { Name: 'key', Data: Buffer.from(value).toString('base64') };
      await engineRequest(engine.socket, 'POST', '/secrets/create', secret);
      await create('shop_web', [...STACK, '--secret', 'key']);
      await untilRunning(engine, 'shop_web', 1);
    };
    const cluster = { host: engine.host, isEncrypted: true, fields: { secretValues: true } };
    const isRestored = async () =>
      (await site.plan(ref, cluster, { choices: REPLACE })).changes?.every(
        ({ action }) => action === 'leave',
      );
    await deploy('good');
    const ref = await site.backUp(cluster);
    await deploy('good');
    assert.equal(await isRestored(), true);

    await deploy('bad');
    assert.deepEqual(problemsIn(await site.restore(ref, cluster, { choices: REPLACE })), []);
    const task = (await engine.docker('ps', '-q', '--filter', 'name=shop_web')).trim();
    assert.equal(await engine.docker('exec', task, 'cat', '/run/secrets/key'), 'good');
    assert.equal(await isRestored(), true);

    await wipeEngine(engine);
    await site.restore(ref, cluster, { choices: { only: [{ kind: 'secret', name: 'key' }] } });
    const { items } = await site.plan(ref, cluster);
    assert.doesNotMatch(items.map(({ title }) => title).join(), /Created again/);
  });

  it('reports it if Swarm reverts the update, and otherwise ends with only the restored tasks', async () => {
    const policy = ['--update-failure-action', 'rollback', '--update-order', 'start-first'];
    const quick = ['--update-monitor', '3s', '--rollback-monitor', '1s', '--replicas', '2'];
    const script = `[ $RELEASE = bad ] || [ ! -e /data/broken ] || exit 1; ${IDLE}`;
    await create('api', [...DATA, ...policy, ...quick, '--env', 'RELEASE=good'], script);
    await untilRunning(engine, 'api', 2);
    const ref = await site.backUp(engine);
    const before = await specOf(engine, 'api');
    await engine.docker('service', 'update', '--quiet', '--env-add', 'RELEASE=bad', 'api');
    const choices = { ...REPLACE, only: [{ kind: 'service', name: 'api' }] };

    await inVolume(engine, 'data', 'touch broken');
    const [reverted] = await site.restore(ref, engine, { choices });
    assert.match(reverted?.problem ?? '', /Swarm has reverted it/);

    await inVolume(engine, 'data', 'rm broken');
    assert.deepEqual(problemsIn(await site.restore(ref, engine, { choices })), []);
    assert.deepEqual(await specOf(engine, 'api'), before);
    const ids = (await engine.docker('ps', '-q', '--filter', 'name=api')).trim().split('\n');
    const variables = await engine.docker('inspect', '-f', '{{index .Config.Env 0}}', ...ids);
    assert.equal(variables, 'RELEASE=good\nRELEASE=good\n');
  });
});
