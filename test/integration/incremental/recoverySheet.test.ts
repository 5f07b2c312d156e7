import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ensureDebianPackage } from '../../programs/debian';
import { ensureCompose } from '../../programs/docker/compose';
import { noLog } from '../../programs/log';
import { startMinio, type RunningMinio } from '../../programs/storage/minio';
import { ensureRestic, importResticImage, useQuickResticKeys } from '../../programs/storage/restic';
import { ADMIN_KEYS } from '../../programs/storage/s3Server';
import { followSheet, keyAnswers, type SheetReader } from '../../support/machines/followSheet';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { ComposeMachine } from '../compose/support/composeMachine';
import { forwardInto } from './support/bucket';

const PASSPHRASE = 'a long made-up passphrase';
const PROJECT = `Ann's "shop" [1]`;
const SHOP = `name: shop
services:
  web:
    image: built:1
    command: sleep 1000
    stop_grace_period: 0s
    labels: { cluster-backup.dump: echo rows }
    volumes: [data:/data, ./state/photos:/photos, ./state/acme.json:/acme.json]
volumes: { data: {} }
`;

describe('The recovery sheet and incremental backups @repeatable', () => {
  useQuickResticKeys();
  let machine: ComposeMachine;
  let minio: RunningMinio;
  let stopForwarding: () => Promise<void>;
  let at: CliWorkspace;
  let volumes: string;
  let sheet: string;
  let earlierSheet: string;
  let saved: string;
  let oldPasswords: string[];

  const passwordsInBucket = async () =>
    (await minio.mc('find', 'minio/backups'))
      .split('\n')
      .filter((name) => name.includes('/passwords/'));

  async function print(fields: object): Promise<string> {
    const encryption = { passphrase: { secret: 'key' } };
    await at.configure({
      shop: { system: 'docker', host: machine.engine.host, encryption, ...fields },
    });
    const { code, out, err } = await at.run(['manage', 'sheet']);
    assert.equal(code, 0, err);
    return out;
  }

  const state = (paths = `. ${volumes}/shop_data/_data`) =>
    machine.sh(`find ${paths} -printf '%p %U:%G %m %n %l\\n' -type f -exec sha256sum {} + | sort`);

  async function follow(text: string, { programs = [], ...reader }: Partial<SheetReader> = {}) {
    const { engine, site, srv } = machine;
    return followSheet(text, {
      folder: site.folder,
      passphrase: PASSPHRASE,
      from: at.backupFolder,
      programs: [engine.cli, await ensureRestic(), 'chmod', 'chown', 'rm', ...programs],
      ports: [Number(new URL(minio.endpoint).port)],
      answers: keyAnswers(ADMIN_KEYS),
      mounts: {
        ...(reader.from === undefined && { [at.backupFolder]: at.backupFolder }),
        [engine.socket]: engine.socket,
        '/usr/libexec/docker/cli-plugins/docker-compose': await ensureCompose(noLog),
      },
      writable: [srv, volumes],
      ...reader,
    });
  }
  const programs = ['jq'];

  before(async () => {
    [machine, minio] = await Promise.all([ComposeMachine.make(), startMinio()]);
    const { engine, site } = machine;
    await Promise.all([importResticImage(engine), ensureDebianPackage('jq', 'jq', noLog)]);
    stopForwarding = await forwardInto(engine, minio.endpoint);
    volumes = join(engine.dataRoot, 'volumes');
    at = new CliWorkspace(join(site.folder, 'cli'), {
      ...minio.env,
      CLUSTER_BACKUP_SECRET_KEY: PASSPHRASE,
    });
    earlierSheet = await print({});
    sheet = await print({
      incremental: { repository: `s3://backups/live?endpoint=${minio.endpoint}` },
      copies: [{ to: `s3://backups/copies?endpoint=${minio.endpoint}` }],
    });
    await machine.write({
      [`${PROJECT}/state/acme.json`]: '{}',
      [`${PROJECT}/state/photos/a b.jpg`]: 'a photo',
    });
    await engine.docker(
      'run',
      '--name=base',
      'shell:1',
      'sh',
      '-c',
      'yes | head -c 12000000 >/big',
    );
    await engine.docker('commit', 'base', 'built:1');
    await engine.docker('rm', 'base');
    await machine.up(PROJECT, SHOP);
    await machine.sh(`cd Ann*; chown -R 1000:33 state; chmod 710 state; chmod 3770 state/photos
      cd ${volumes}/shop_data/_data; echo rows > db; ln db same; chown -R 70:71 .; chmod 750 .`);
    saved = await state();
    const OLD = 'the previous passphrase';
    await at.json(['backup', 'shop'], { CLUSTER_BACKUP_SECRET_KEY: OLD });
    oldPasswords = await passwordsInBucket();
    await at.json(
      ['manage', 'passphrase', 'shop', '--encrypt-again', '--yes', '--passphrase-env', 'OLD'],
      { OLD },
    );
  });

  after(async () => {
    await stopForwarding();
    await Promise.all([machine.remove(), minio.stop()]);
  });

  it('finds only the new password file in the live bucket and the copy after re-encrypting', async () => {
    const isOld = (await passwordsInBucket()).map((name) => oldPasswords.includes(name));
    assert.deepEqual(isOld, [false, false]);
  });

  it('starts no container if it was printed for backups in one file', async () => {
    await machine.lose();
    await assert.rejects(follow(earlierSheet, { programs }), /STOP: This backup is incremental/);
    assert.deepEqual(await machine.containers(), []);
  });

  it('starts no container if the reader goes on after restic has failed', async () => {
    await machine.lose();
    const careless = sheet.replaceAll('```sh\n', '```sh\nset +e\n');
    const env = { RESTIC_CACERT: '/missing' };
    const out = await follow(careless, { programs, env }).then((result) => result.out, String);
    assert.match(out, /^Not restored: parts.volumes.node1.shop_data$/m);
    assert.deepEqual(await machine.containers(), []);
  });

  it('restores a later backup from a copy alone', async () => {
    await machine.lose();
    await follow(sheet, { programs, from: 'backups/copies' });
    assert.equal(await state(), saved);
  });

  it('restores from the live bucket, and keeps existing data', async () => {
    await machine.lose();
    await machine.engine.docker('rmi', 'built:1');
    const { home } = await follow(sheet, { programs });
    assert.equal(await state(), saved);
    assert.match((await machine.containers()).join(), /^shop-web-1 \w+ running$/);
    assert.equal(await machine.sh(`cat ${home}/*/parts/dumps/*/*/dump`), 'rows\n');
    await machine.engine.docker(
      'exec',
      'shop-web-1',
      'sh',
      '-c',
      'echo newer | tee /data/db /acme.json /photos/*',
    );
    const newer = await state();
    await follow(sheet, { programs });
    assert.equal(await state(), newer);
  });

  it('restores the volume of a swarm from the backup folder, without jq, also from one file', async () => {
    await machine.lose();
    await machine.initSwarm();
    const data = `${volumes}/db/_data`;
    await machine.engine.docker('volume', 'create', 'db');
    at = new CliWorkspace(join(machine.site.folder, 'swarm'), at.env);
    const printed = await print({ system: 'swarm', incremental: true });
    for (const incremental of [true, false]) {
      await print({ system: 'swarm', incremental });
      await machine.sh(
        `cd ${data}; echo ${Number(incremental)} > rows; chown -R 70:71 .; chmod 750 .`,
      );
      const before = await state(data);
      await at.json(['backup', 'shop']);
      await machine.engine.docker('volume', 'rm', 'db');
      await follow(printed, { programs: incremental ? [] : ['gzip'] });
      assert.equal(await state(data), before);
    }
  });
});
