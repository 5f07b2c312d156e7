import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type RunningEngine, startEngine } from '../../../programs/docker/engine';
import {
  REGISTRY_LOGIN,
  type RunningRegistry,
  startRegistry,
} from '../../../programs/docker/registry';
import { run } from '../../../programs/processes';
import { waitFor } from '../../../programs/wait';
import { CliWorkspace } from '../../cli/support/cliWorkspace';
import { inVolume, untilRunning } from '../support/adapterFixture';

for (const imageStore of ['classic', 'containerd'] as const) {
  describe(`A registry with a login, and the ${imageStore} image store @repeatable`, function () {
    this.timeout(240_000);
    let registry: RunningRegistry;
    let engine: RunningEngine;
    let cli: CliWorkspace;
    let image: string;
    let backup: string;
    let noLogin: Record<string, string>;
    let wrongLogin: Record<string, string>;
    let printed = '';

    async function restore(args: string[], env: Record<string, string> = {}) {
      const { code, out, err } = await cli.run(
        ['restore', backup, '--yes', '--verbose', ...args],
        env,
      );
      printed += out + err;
      return { code, text: (out + err).replaceAll(/\s+/g, ' ') };
    }

    async function restores(args: string[], env?: Record<string, string>): Promise<string> {
      const { code, text } = await restore(args, env);
      assert.equal(code, 0, text);
      return text;
    }

    const removeImage = () =>
      waitFor(
        'the image to be gone',
        async () => {
          await engine.docker('container', 'prune', '--force');
          for (const id of (await engine.docker('images', '-q', `${registry.address}/*`)).split(
            '\n',
          ))
            if (id !== '') await engine.docker('rmi', '--force', id).catch(() => undefined);
          const left = await engine.docker('images', '-q', `${registry.address}/*`);
          return (left === '' && (await engine.docker('ps', '-aq')) === '') || undefined;
        },
        { timeoutMs: 60_000 },
      );

    /** As a node that joins later has to. */
    async function assertServicePulls(): Promise<void> {
      await engine.docker('service', 'scale', '--detach', 'web=0');
      await removeImage();
      await engine.docker('service', 'scale', '--detach', 'web=1');
      await untilRunning(engine, 'web', 1);
    }

    const createService = (...options: string[]) =>
      engine.docker(
        ...['--config', registry.logins, 'service', 'create', '--detach', '--name=web'],
        ...['--mount=source=data,target=/data', ...options, image, 'sleep', '100000'],
      );

    async function configWith(name: string, config: object): Promise<Record<string, string>> {
      const folder = join(engine.folder, name);
      await mkdir(folder);
      await writeFile(join(folder, 'config.json'), JSON.stringify(config));
      return { DOCKER_CONFIG: folder };
    }

    before(async () => {
      registry = await startRegistry(undefined, { needsLogin: true });
      engine = await startEngine({ imageStore, args: registry.trusted });
      await engine.docker('swarm', 'init', '--advertise-addr', engine.address);
      await engine.importBusybox('shell:1');
      await engine.docker('create', '--name=base', 'shell:1');
      await engine.docker('commit', 'base', 'shop:1');
      image = await registry.push(engine, 'shop:1');
      await engine.docker('rmi', 'shop:1');
      await engine.docker('rm', 'base');
      await createService('--with-registry-auth');
      await untilRunning(engine, 'web', 1);
      await engine.docker('run', '--detach', '--name=tool', '--net=none', image, 'sleep', '100000');
      await inVolume(engine, 'data', 'echo good >file');
      noLogin = await configWith('noLogin', {});
      const auths = { [registry.address]: { auth: btoa('ops:expired') } };
      wrongLogin = await configWith('wrongLogin', { auths });
      cli = new CliWorkspace(join(engine.folder, 'work'), { DOCKER_CONFIG: registry.logins });
      await cli.configure({ prod: { system: 'swarm', host: engine.host, encryption: 'none' } });
      await cli.json(['backup', 'prod']);
      backup = (await cli.run(['list', 'prod', '--quiet'])).out.trim();
      await engine.docker('service', 'rm', 'web');
      await engine.docker('rm', '--force', 'tool');
      await removeImage();
    });
    after(() => Promise.all([engine.stop(), registry.stop()]));

    it('names the registry and the command if the login is missing or refused', async () => {
      for (const only of ['service/web', `container/${engine.hostname}/tool`]) {
        const missing = await restore(['--only', only], noLogin);
        assert.notEqual(missing.code, 0);
        assert.ok(missing.text.includes(`${registry.address} needs a login`), missing.text);
        assert.doesNotMatch(missing.text, /does not provide/);
      }
      const { text } = await restore(['--only', 'service/web'], wrongLogin);
      assert.ok(text.includes(`${registry.address} refuses your login`), text);
      assert.equal(await engine.docker('service', 'ls', '-q'), '');

      const [, command = ''] = /`docker (login [^`]+)`/.exec(text) ?? [];
      const [, password = ''] = /:(.*)/.exec(REGISTRY_LOGIN) ?? [];
      const env = await configWith('newLogin', {});
      const script = `printf %s "$PASSWORD" | "$0" ${command} --username ops --password-stdin`;
      await run('sh', ['-c', script, engine.cli], {
        env: { ...env, DOCKER_HOST: engine.host, PASSWORD: password },
      });
      await restores([], env);
      assert.equal(await engine.docker('inspect', '-f', '{{.State.Running}}', 'tool'), 'true\n');
      await engine.docker('rm', '--force', 'tool');
    });

    it('has handed the login to the service that it created', assertServicePulls);

    it('keeps the login of a service that is stopped and updated by a user with a refused login', async () => {
      await inVolume(engine, 'data', 'echo bad >file');
      await engine.docker('service', 'update', '--detach', '--env-add=BAD=1', 'web');
      const only = ['--only', 'service/web', '--only', `volume/${engine.hostname}/data`];
      await restores([...only, '--conflict', 'replace'], wrongLogin);
      assert.equal(await inVolume(engine, 'data', 'cat file'), 'good\n');
      await assertServicePulls();
    });

    it('creates a service without its login only if that is accepted', async () => {
      await engine.docker('service', 'rm', 'web');
      const { code, text } = await restore(['--only', 'service/web'], noLogin);
      assert.equal(code, 3, text);
      assert.match(text, /a node that joins later can't pull it\. .* `docker login /);
      await restores(['--only', 'service/web', '--accept', 'imageMissing'], noLogin);
    });

    it("hands a credential helper's login to a service that it updates", async () => {
      const [, Username, Secret] = /(.*?):(.*)/.exec(REGISTRY_LOGIN) ?? [];
      const env = await configWith('helper', { credHelpers: { [registry.address]: 'test' } });
      const script = `#!/bin/sh\n[ "$1 $(cat)" = "get ${registry.address}" ] && echo '${JSON.stringify({ Username, Secret })}'\n`;
      await writeFile(join(engine.folder, 'helper', 'docker-credential-test'), script, {
        mode: 0o755,
      });
      await engine.docker('service', 'update', '--detach', '--env-add=BAD=1', 'web');
      const PATH = `${env['DOCKER_CONFIG']}:${process.env['PATH']}`;
      await restores(['--only', 'service/web', '--conflict', 'replace'], { ...env, PATH });
      await assertServicePulls();
    });

    it('has neither stored nor printed the login', async () => {
      const files = await readdir(cli.folder, { recursive: true, withFileTypes: true });
      const texts = await Promise.all(
        files.flatMap((file) =>
          file.isFile() ? readFile(join(file.parentPath, file.name), 'latin1') : [],
        ),
      );
      const all = [printed, ...texts].join('\n');
      for (const secret of ['made:up', btoa(REGISTRY_LOGIN), btoa('{"username":"op')])
        assert.ok(!all.includes(secret), secret);
    });
  });
}
