import assert from 'node:assert/strict';
import { join } from 'node:path';
import { buildVersion } from '../../../programs/docker/buildVersion';
import type { RunningEngine } from '../../../programs/docker/engine';
import { type RunningSwarm, startSwarm } from '../../../programs/docker/swarm';
import { waitFor } from '../../../programs/wait';
import { CliWorkspace } from '../../cli/support/cliWorkspace';

const WAIT = { timeoutMs: 60_000 };
const CREATE_SERVICE = [
  ...['create', '--detach', '--name=shop_web', '--no-resolve-image', '--stop-grace-period=0s'],
  ...['--label=com.docker.stack.namespace=shop', 'app:1', 'sleep', '100000'],
];

for (const imageStore of ['classic', 'containerd'] as const) {
  describe(`Docker Swarm: a service whose tag is built again, in the ${imageStore} store`, function () {
    this.timeout(240_000);
    let swarm: RunningSwarm;
    let engine: RunningEngine;
    let cli: CliWorkspace;
    let good: string;

    const build = (version: string) => buildVersion(engine, 'app:1', version, imageStore);
    const tagged = () => engine.docker('run', '--rm', '--net=none', 'app:1', 'cat', '/version');
    const tasksOf = async (service: string) =>
      (await engine.docker('ps', '-q', `--filter=label=com.docker.swarm.service.name=${service}`))
        .split('\n')
        .filter(Boolean);
    const running = async (service = 'shop_web') =>
      Promise.all(
        (await tasksOf(service)).map((task) => engine.docker('exec', task, 'cat', '/version')),
      );

    async function replaceTasks(...command: string[]): Promise<void> {
      const [before] = await tasksOf('shop_web');
      await engine.docker('service', ...command);
      await waitFor(
        'a new task',
        async () => {
          const tasks = await tasksOf('shop_web');
          return (tasks.length === 1 && tasks[0] !== before) || undefined;
        },
        WAIT,
      );
    }
    const deploy = () => replaceTasks('update', '--detach', '--force', 'shop_web');

    async function exits(expected: number, ...args: string[]): Promise<string> {
      const { code, out, err } = await cli.run(args);
      assert.equal(code, expected, out + err);
      return (out + err).replaceAll(/\s+/g, ' ');
    }
    async function backUp(expected = 0): Promise<string> {
      await exits(expected, 'backup', 'prod');
      return newestBackup();
    }
    const newestBackup = async () =>
      (await exits(0, 'list', 'prod', '--quiet', '--limit=1')).trim();
    const rollBack = (backup: string, ...more: string[]) =>
      exits(0, 'restore', backup, '--only=stack/shop', '--conflict=replace', '--yes', ...more);
    const planned = async (backup: string, ...more: string[]) =>
      (await cli.run(['restore', backup, '--dry-run', ...more])).out.replaceAll(/\s+/g, ' ');

    async function removeServicesAndBuilds(): Promise<void> {
      await engine.docker('service', 'rm', 'shop_web');
      await waitFor(
        'no task',
        async () => (await engine.docker('ps', '-aq')) === '' || undefined,
        WAIT,
      );
      await engine.docker('image', 'prune', '--all', '--force');
      await engine.importBusybox('shell:1');
    }

    before(async () => {
      swarm = await startSwarm(1, { engine: imageStore === 'containerd' ? { imageStore } : {} });
      const [first] = swarm.engines;
      assert.ok(first);
      engine = first;
      cli = new CliWorkspace(join(engine.folder, 'work'));
      await cli.configure({ prod: { system: 'swarm', host: engine.host, encryption: 'none' } });
      await engine.importBusybox('shell:1');
      await build('good');
      await replaceTasks(...CREATE_SERVICE);
      good = await backUp();
    });
    after(() => swarm.stop());

    it('finds no difference in an unchanged build', async () => {
      await build('good');
      const tasks = await tasksOf('shop_web');
      await rollBack(await backUp());
      await rollBack(good);
      assert.deepEqual(await tasksOf('shop_web'), tasks);
    });

    it('rolls back to the build of the backup, and goes back to the newer one', async () => {
      await build('bad');
      await deploy();
      await engine.docker('container', 'prune', '--force');
      await engine.docker('image', 'prune', '--force');
      assert.match(await planned(good), /another build of app:1/);
      assert.match(await planned(good, '--conflict=replace'), /The tag app:1 is moved back/);
      await rollBack(good);
      assert.deepEqual(await running(), ['good']);
      const safety = await newestBackup();
      const tasks = await tasksOf('shop_web');
      await rollBack(good);
      assert.deepEqual(await tasksOf('shop_web'), tasks);

      await engine.docker('container', 'prune', '--force');
      await engine.docker('image', 'prune', '--force');
      await exits(0, 'restore', safety, '--go-back', '--yes');
      assert.deepEqual(await running(), ['bad']);
    });

    it('never moves the tag for a clone', async () => {
      const clone = ['--rename=stack/shop=copy'];
      assert.match(await planned(good, '--conflict=replace', ...clone), /imageMissing/);
      await rollBack(good, ...clone, '--accept=imageMissing');
      assert.deepEqual([await running('copy_web'), await tagged()], [['bad'], 'bad']);
      assert.match(await rollBack(good, ...clone, '--accept=imageMissing'), /Nothing to do/);
      await engine.docker('service', 'rm', 'copy_web');
    });

    it('saves the build that runs, if the tag was built again before the backup', async () => {
      // The containerd store keeps an image that has another name.
      await engine.docker('tag', 'app:1', 'app:previous');
      await build('next');
      const backup = await backUp();
      await removeServicesAndBuilds();
      await exits(0, 'restore', backup, '--yes');
      assert.deepEqual(await running(), ['bad']);
    });

    if (imageStore === 'classic') {
      it('gives a service the newer build of another only if that is accepted', async () => {
        await build('newer');
        await engine.docker('service', ...CREATE_SERVICE.with(2, '--name=shop_worker'));
        await waitFor('the worker', async () => (await tasksOf('shop_worker'))[0], WAIT);
        const backup = await backUp();
        await engine.docker('service', 'rm', 'shop_web');
        await waitFor('no task', async () => !(await tasksOf('shop_web'))[0] || undefined, WAIT);
        assert.match(await exits(3, 'restore', backup, '--yes'), /an older build of app:1/);
        await exits(0, 'restore', backup, '--yes', '--accept=imageMissing');
        assert.deepEqual(await running(), ['newer']);
      });
    }

    if (imageStore === 'containerd') {
      it('is not green if the build that runs is dropped, and blocks its restore', async () => {
        await build('dropped');
        await deploy();
        await build('last');
        const backup = await backUp(4);
        assert.match((await cli.run(['status', 'prod', '--json'])).out, /"imageGone"/);
        await deploy();
        assert.match(await planned(backup, '--conflict=replace'), /imageMissing/);
        await rollBack(backup, '--accept=imageMissing');
        assert.deepEqual(await running(), ['last']);
      });

      it('recognises a build from another swarm with the classic store', async () => {
        const other = await startSwarm(1);
        try {
          const [source] = other.engines;
          assert.ok(source);
          await source.importBusybox('shell:1');
          await buildVersion(source, 'app:1', 'foreign', 'classic');
          await source.docker('service', ...CREATE_SERVICE);
          const swarmAt = ({ host }: RunningEngine) =>
            ({ system: 'swarm', host, encryption: 'none' }) as const;
          await cli.configure({ prod: swarmAt(engine), other: swarmAt(source) });
          await exits(0, 'backup', 'other');
        } finally {
          await other.stop();
        }
        await rollBack('other', '--to=prod');
        assert.deepEqual(await running(), ['foreign']);
        assert.match(await rollBack('other', '--to=prod'), /Nothing to do/);
      });
    }
  });
}
