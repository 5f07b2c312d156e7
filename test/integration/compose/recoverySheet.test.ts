import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ensureDebianPackage } from '../../programs/debian';
import { ensureCompose } from '../../programs/docker/compose';
import { noLog } from '../../programs/log';
import { followSheet } from '../../support/machines/followSheet';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { ComposeMachine } from './support/composeMachine';

const PASSPHRASE = 'a long made-up passphrase';
const PROJECT = "apps/Ann's shop";
const SHOP = `name: shop
services:
  web:
    image: own:1
    command: sleep 1000
    stop_grace_period: 0s
    environment: { COLOUR: '\${COLOUR}' }
    networks: [default, proxy]
    secrets: [key]
    volumes:
      - data:/data
      - ./site.conf:/site.conf:ro
      - ./state/acme.json:/acme.json
      - ./a$$b:/dollar
  cron: { image: 'own:1', command: sleep 1000, stop_grace_period: 0s, network_mode: none }
volumes: { data: {} }
networks: { proxy: { external: true } }
secrets: { key: { file: ./key.txt } }
`;
const OVERRIDE = `services: { web: { volumes: ['\${PHOTOS:-./none}:/photos'] } }`;
const ORPHAN = `services: { old: { extends: { file: compose.yaml, service: cron } } }`;
const SHELL = { PHOTOS: './state/photos' };

describe('The recovery sheet of a machine with Compose @repeatable', () => {
  let machine: ComposeMachine;
  before(async () => (machine = await ComposeMachine.make()));
  after(() => machine.remove());

  const inWeb = (script: string) =>
    machine.engine.docker('exec', 'shop-web-1', 'sh', '-ec', script);
  /** The owners, modes and contents of all files, and the container's image and environment. */
  const state = async () => [
    await machine.sh(
      `find apps -printf '%p %U:%G %m %l\\n' | sort; find apps -type f -exec sha256sum {} + | sort`,
    ),
    await inWeb('stat -c "%n %u:%g %a" /data /data/*; cat /data/*; echo $COLOUR'),
    await machine.engine.docker('inspect', '--format', '{{.Image}}', 'shop-web-1'),
  ];

  it('brings a project back with equal files, and keeps existing data', async () => {
    const { engine, site } = machine;
    await engine.importBusybox('own:1');
    await engine.docker('network', 'create', 'proxy');
    await machine.write({
      [`${PROJECT}/.env`]: 'COLOUR=blue\n',
      [`${PROJECT}/key.txt`]: 'hush',
      [`${PROJECT}/site.conf`]: 'listen 80\n',
      [`${PROJECT}/state/acme.json`]: '{}',
      [`${PROJECT}/state/photos/2026/a b.jpg`]: 'a photo',
    });
    await machine.sh(`cd apps/*; chown -R 1000:33 state key.txt; chmod 710 state; chmod 440 key.txt
      chmod 2770 state/photos; ln -s 2026 state/photos/latest`);
    await machine.write({ [`${PROJECT}/compose.yaml`]: SHOP });
    await machine.compose(PROJECT, ['up', '-d', '--scale', 'cron=2', 'cron']);
    for (const [service, yaml] of Object.entries({ old: ORPHAN, web: OVERRIDE })) {
      await machine.write({ [`${PROJECT}/compose.override.yaml`]: yaml });
      await machine.compose(PROJECT, ['up', '-d', service], SHELL);
    }
    await inWeb('echo rows > /data/db; chown -R 70:70 /data; chmod 700 /data');
    const before = await state();

    const at = new CliWorkspace(join(site.folder, 'cli'), {
      CLUSTER_BACKUP_SECRET_KEY: PASSPHRASE,
    });
    const encryption = { passphrase: { secret: 'key' } };
    // The steps depend on the backup, not only on the cluster's type.
    await at.configure({ shop: { system: 'swarm', host: engine.host, encryption } });
    const parts = ['definitions', 'secrets', 'volumes', 'images'];
    await at.json(['backup', 'shop', ...parts.flatMap((part) => ['--part', part])]);
    const { out: sheet } = await at.run(['manage', 'sheet']);
    await machine.lose();
    await engine.docker('rmi', 'own:1');

    const root = (await engine.docker('info', '--format', '{{.DockerRootDir}}')).trim();
    const tools = [await ensureDebianPackage('jq', 'jq', noLog), 'chmod', 'chown', 'gzip'];
    const plugin = '/usr/libexec/docker/cli-plugins/docker-compose';
    const follow = async (env: Record<string, string> = SHELL) =>
      followSheet(sheet, {
        folder: site.folder,
        passphrase: PASSPHRASE,
        env,
        from: at.backupFolder,
        programs: [engine.cli, ...tools],
        mounts: {
          [at.backupFolder]: at.backupFolder,
          [engine.socket]: engine.socket,
          [plugin]: await ensureCompose(noLog),
        },
        writable: [machine.srv, join(root, 'volumes')],
      });
    assert.match((await follow({})).out, /^Not started: shop would not mount .*state\/photos\./m);
    assert.deepEqual(await machine.containers(), []);
    assert.match((await follow()).out, /^Not started: old is not in the Compose files in .*shop$/m);
    assert.deepEqual(
      (await machine.containers()).map((line) => line.replace(/ \w+/, '')),
      ['shop-cron-1 running', 'shop-cron-2 running', 'shop-web-1 running'],
    );
    assert.deepEqual(await state(), before);

    await inWeb('echo newer | tee /data/db /acme.json "/photos/2026/a b.jpg"');
    await machine.write({ [`${PROJECT}/site.conf`]: 'newer' });
    const newer = [await state(), await machine.containers()];
    assert.match((await follow()).out, /^Kept: .*state\/photos$/m);
    assert.deepEqual([await state(), await machine.containers()], newer);
  });
});
