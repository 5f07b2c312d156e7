import assert from 'node:assert/strict';
import { join } from 'node:path';
import { buildVersion } from '../../programs/docker/buildVersion';
import { type RunningEngine, startEngine } from '../../programs/docker/engine';
import { type RunningRegistry, startRegistry } from '../../programs/docker/registry';
import { CliWorkspace } from '../cli/support/cliWorkspace';

describe('Images that only the engine has', function () {
  this.timeout(240_000);
  let registry: RunningRegistry;
  let engines: Record<'classic' | 'containerd', RunningEngine>;
  let engine: RunningEngine;
  let cli: CliWorkspace;
  let workspaces = 0;

  async function use(store: keyof typeof engines): Promise<void> {
    engine = engines[store];
    await loseAll();
    const env = { DOCKER_CONFIG: join(engine.folder, 'no-logins') };
    cli = new CliWorkspace(join(engine.folder, `work${workspaces++}`), env);
    await cli.configure({ prod: { system: 'docker', host: engine.host, encryption: 'none' } });
    await engine.importBusybox('shell:1');
  }

  async function loseAll(): Promise<void> {
    const containers = (await engine.docker('ps', '-aq')).split('\n').filter(Boolean);
    if (containers.length > 0) await engine.docker('rm', '--force', ...containers);
    await engine.docker('image', 'prune', '--all', '--force');
  }

  const build = (version: string) =>
    buildVersion(
      engine,
      'app:1',
      version,
      engine === engines.containerd ? 'containerd' : 'classic',
    );
  const start = (name: string, image = 'app:1') =>
    engine.docker('run', '--detach', `--name=${name}`, '--net=none', image, 'sleep', '100000');
  const versionIn = (name: string) => engine.docker('exec', name, 'cat', '/version');

  async function exits(expected: number, ...args: string[]): Promise<string> {
    const { code, out, err } = await cli.run(args);
    assert.equal(code, expected, out + err);
    return (out + err).replaceAll(/\s+/g, ' ');
  }
  const restore = (expected: number, ...args: string[]) =>
    exits(expected, 'restore', 'prod', '--yes', '--no-safety-backup', ...args);

  before(async () => {
    registry = await startRegistry(undefined, { needsLogin: true });
    const args = registry.trusted;
    const [classic, containerd] = await Promise.all([
      startEngine({ args }),
      startEngine({ args, imageStore: 'containerd' }),
    ]);
    engines = { classic, containerd };
  });
  after(() => Promise.all([engines.classic.stop(), engines.containerd.stop(), registry.stop()]));

  for (const store of ['classic', 'containerd'] as const) {
    it(`gives two containers of one tag their own images, also with stripDigest, in the ${store} store`, async () => {
      await use(store);
      await build('old');
      await start('worker');
      // The containerd store keeps an image that has another name.
      await engine.docker('tag', 'app:1', 'app:previous');
      await build('new');
      await start('web');
      await exits(0, 'backup', 'prod');
      for (const answers of [[], ['--answer', 'stripDigest=yes']]) {
        await loseAll();
        await restore(0, ...answers);
        assert.deepEqual([await versionIn('worker'), await versionIn('web')], ['old', 'new']);
      }
    });
  }

  it('restores a container whose image the containerd store has replaced with an unchanged build', async () => {
    await use('containerd');
    await build('same');
    await start('web');
    await build('same');
    const id = (await engine.docker('inspect', '-f', '{{.Image}}', 'web')).trim();
    await assert.rejects(engine.docker('image', 'inspect', id));
    await exits(0, 'backup', 'prod');
    await loseAll();
    await restore(0);
    assert.equal(await versionIn('web'), 'same');
  });

  it('is not green if the containerd store has dropped a running image, and offers the new build', async () => {
    await use('containerd');
    await build('old');
    await start('web');
    await build('new');
    assert.match(await exits(4, 'backup', 'prod'), /could not be saved.*: image\/app:1\./);
    assert.match((await cli.run(['status', 'prod', '--json'])).out, /"imageGone"/);
    await loseAll();
    const blocked = await cli.run(['restore', 'prod', '--dry-run']);
    assert.match(
      blocked.out.replaceAll(/\s+/g, ' '),
      /If you accept this, it runs the backup's app:1/,
    );
    await restore(0, '--accept', 'imageMissing');
    assert.equal(await versionIn('web'), 'new');
    await exits(0, 'backup', 'prod');
  });

  it('ends with 4 if the containerd store exports an image without its layers, until the user logs in', async () => {
    await use('classic');
    const image = await registry.push(engine, 'shell:1');
    // This engine has unpacked the same files from another blob, so it does not fetch the layer.
    await use('containerd');
    await engine.docker('--config', registry.logins, 'pull', image);
    await start('web', image);
    assert.match(await exits(4, 'backup', 'prod'), /without all of its layers/);
    assert.notEqual((await cli.run(['status', 'prod'])).code, 0);
    const id = (await cli.run(['list', 'prod', '--quiet'])).out.trim();
    await exits(0, 'verify', id);
    await cli.json(['backup', 'prod'], { DOCKER_CONFIG: registry.logins });

    await loseAll();
    const { out, err } = await cli.run(['restore', id, '--yes', '--no-safety-backup']);
    assert.match((out + err).replaceAll(/\s+/g, ' '), /needs a login/);
  });
});
