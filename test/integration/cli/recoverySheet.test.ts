import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { connect, type AddressInfo } from 'node:net';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream';
import { createServer } from 'node:tls';
import { CreateBucketCommand, DeleteObjectCommand, PutObjectCommand } from '@aws-sdk/client-s3';
import { startConsul } from '../../programs/consul/server';
import { ensureDebianPackage } from '../../programs/debian';
import { makeEngineCertificates } from '../../programs/docker/certificates';
import { startEngine, type RunningEngine } from '../../programs/docker/engine';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { run } from '../../programs/processes';
import { startMinio } from '../../programs/storage/minio';
import { ensureRcloneOf } from '../../programs/storage/rclone';
import { ADMIN_KEYS } from '../../programs/storage/s3Server';
import { startSeaweed } from '../../programs/storage/seaweed';
import { startSshServer } from '../../programs/storage/sshServer';
import { waitFor } from '../../programs/wait';
import { shellWord } from '../../../src/text/escape';
import { isUcpInstalled, removeUcp } from '../../mocks/ucp/image';
import { pickScenarios } from '../../support/crash/points';
import {
  followSheet,
  keyAnswers,
  stepsOf,
  type SheetReader,
} from '../../support/machines/followSheet';
import { onBareMachine, type BareMachine } from '../../support/machines/bareMachine';
import { volumeChecksums } from '../../support/ucp/restoreSite';
import { UcpFixture } from '../ucp/fixture';
import { outputSchemas } from './support/outputSchemas';
import { CliWorkspace } from './support/cliWorkspace';

const ODD_SECRET = ` -a "b" 'c' \\n $d %s, ü!${'Zq3vN8xK'.repeat(3)} `;
const PASSPHRASE = ODD_SECRET;

const SOURCES = ['backupFolder', 'folder', 'SFTP', 'bucket'] as const;
const encryption = { passphrase: { secret: 'key' } };
const portOf = (address: string) => Number(/:(\d+)\/?$/.exec(address)?.[1]);

/** It ends with 4, because the new passphrase has spaces at its ends. */
async function backUpFirst(at: CliWorkspace, ...options: string[]) {
  const { code, out, err } = await at.run(['backup', 'prod', '--json', ...options]);
  assert.equal(code, 4, err);
  assert.match(err, /Remove the spaces/);
  return outputSchemas.create.parse(JSON.parse(out)).backup;
}

describe('The recovery sheet @repeatable', function () {
  this.timeout(300_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let s3: Awaited<ReturnType<typeof startMinio>>;
  let ssh: Awaited<ReturnType<typeof startSshServer>>;
  before(async () => {
    folder = await temporaryFolder('cli-sheet');
    await ensureDebianPackage('rclone', 'rclone', noLog);
    [s3, ssh] = await Promise.all([startMinio(), startSshServer()]);
  });
  after(async () => {
    await Promise.all([s3.stop(), ssh.stop()]);
    await folder.remove();
  });

  /** A backup folder with three locations for copies. */
  async function createBackupFolderWithCopies(name: string) {
    const rclone = join(folder.path, `${name}.conf`);
    const nas = `type = sftp\nhost = 127.0.0.1\nport = ${ssh.port}\nuser = ${ssh.user}\nkey_file = ${ssh.key}`;
    await writeFile(rclone, `[nas]\n${nas}\n[box]\ntype = alias\nremote = nas:${folder.path}\n`);
    const at = new CliWorkspace(join(folder.path, `${name} it's $HOME`), {
      ...s3.env,
      AWS_ENDPOINT_URL_S3: s3.endpoint,
      CLUSTER_BACKUP_SECRET_KEY: PASSPHRASE,
      RCLONE_CONFIG: rclone,
    });
    const disk = join(folder.path, `${name} "folder" \`a\` $(b) *; ü!`);
    const copies = [disk, `rclone:box:${name}'s copies`, `s3://${s3.bucket}/${name}`];
    const access: Record<(typeof SOURCES)[number], Partial<BareMachine>> = {
      backupFolder: { mounts: { [at.backupFolder]: at.backupFolder } },
      folder: { mounts: { [disk]: disk } },
      SFTP: { ports: [ssh.port], mounts: { [ssh.key]: ssh.key } },
      bucket: { ports: [portOf(s3.endpoint)], answers: keyAnswers(ADMIN_KEYS) },
    };
    /** Runs a sheet exactly as it is printed, on a machine that reaches only one source and the cluster. */
    const follow = (
      sheet: string,
      source: keyof typeof access,
      cluster: Pick<BareMachine, 'programs' | 'ports' | 'mounts'>,
    ) => {
      const from = {
        backupFolder: at.backupFolder,
        folder: '"folder"',
        SFTP: 'rclone:',
        bucket: 's3://',
      };
      const { ports = [], mounts, answers = [] } = access[source];
      return followSheet(sheet, {
        folder: folder.path,
        passphrase: PASSPHRASE,
        from: from[source],
        answers,
        programs: cluster.programs,
        ports: [...ports, ...(cluster.ports ?? [])],
        mounts: { ...mounts, ...cluster.mounts },
      });
    };
    return { at, copies, rclone, follow };
  }

  it('is tested on a machine without the files, programs and network of the test machine', async () => {
    const paths = [repositoryRoot, folder.path, process.execPath, '/root', '/home'];
    const { out } = await onBareMachine(
      { folder: folder.path, passphrase: '', programs: [], ports: [ssh.port] },
      `ls -d ${paths.map(shellWord).join(' ')} || true
tail -n +2 /proc/net/route
for port in ${ssh.port} ${portOf(s3.endpoint)}; do if (: </dev/tcp/127.0.0.1/$port); then echo $port; fi; done`,
    );
    assert.equal(out, `${ssh.port}\n`);
  });

  it('has commands that restore Consul from the backup folder, a copy folder, SFTP and a bucket', async () => {
    const { at, copies, rclone, follow } = await createBackupFolderWithCopies('consul');
    const consul = await startConsul();
    const set = (value: string) => consul.request('PUT', '/v1/kv/a', { body: value });
    try {
      await set('kept');
      await at.configure({
        prod: { system: 'consul', address: consul.address, encryption, copies },
      });
      const create = async () =>
        outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup;
      const first = await backUpFirst(at);
      const { out } = await at.run(['manage', 'sheet']);
      assert.ok(!out.includes(PASSPHRASE.trim()));
      assert.match(out, /stored as the secret `key`/);
      const previous = { CLUSTER_BACKUP_SECRET_KEY_FORMER: 'the one before' };
      const { out: withSecrets } = await at.run(
        ['manage', 'sheet', '--with-passphrases'],
        previous,
      );
      assert.ok(withSecrets.includes(`\n${PASSPHRASE}\n`));
      assert.match(withSecrets, /^Previous passphrase:\n\n```\nthe one before$/m);

      // The sheet is older than the backup to restore, and the newest backup is not complete.
      await set('newer');
      const { path, manifest } = await create();
      const deleted = await at.run(['manage', 'delete', first.manifest.id, '--yes']);
      assert.equal(deleted.code, 0, deleted.err);
      const restored = await at.run(['restore', manifest.id, '--to', 'prod', '--yes']);
      assert.equal(restored.code, 0, restored.err);
      assert.match((await at.run(['list'])).out, /safety/i);

      const cluster = { programs: [consul.program], ports: [portOf(consul.address)] };
      for (const source of SOURCES) {
        await set('changed');
        const { home } = await follow(out, source, cluster);
        const fetched = await readFile(join(home, 'recovery-prod', 'backup.gpg'));
        assert.ok(fetched.equals(await readFile(path)), source);
        const { body } = await consul.request('GET', '/v1/kv/a?raw');
        assert.equal(body.toString(), 'newer', source);
      }

      const sheetChecks = async (env: Record<string, string> = {}) => {
        const { out: told } = await at.run(['status', '--deep'], env);
        return told.split('\n').filter((line) => line.includes(', sheet: '));
      };
      assert.match((await sheetChecks()).join(), /^ok .*is up to date/);
      const other = { AWS_REGION: 'eu-north-1', RCLONE_CONFIG: join(folder.path, 'none.conf') };
      assert.match((await sheetChecks(other)).join(), /^ok .*is up to date/);
      await writeFile(rclone, `[box]\ntype = alias\nremote = ${folder.path}\n`);
      assert.match((await sheetChecks()).join(), /^WARN .*is out of date/);

      // A backup that is known to be damaged is left out.
      const damaged = await create();
      await writeFile(damaged.path, (await readFile(damaged.path)).reverse());
      assert.notEqual((await at.run(['verify', damaged.manifest.id])).code, 0);
      const { out: later } = await at.run(['manage', 'sheet']);
      assert.ok(
        later.includes(`At risk, but restorable from backup ${damaged.manifest.id}`),
        later,
      );
      const copy = await follow(later, 'folder', cluster);
      assert.ok(copy.out.includes(`Using ${basename(damaged.path)}`), copy.out);
      const used = await follow(later, 'backupFolder', cluster);
      assert.ok(used.out.includes(`Using ${basename(path)}`), used.out);

      await at.configure({ prod: { system: 'consul', address: consul.address, encryption } });
      assert.match((await sheetChecks()).join(), /^WARN .*is out of date/);
      assert.match((await sheetChecks(other)).join(), /^WARN .*is out of date/);
    } finally {
      await consul.stop();
    }
  });

  /** Makes two backups of Consul with copies, and returns their contents and a sheet that was printed between them. */
  async function backUpTwice(at: CliWorkspace, copies: string[]) {
    const consul = await startConsul();
    try {
      const prod = { system: 'consul', address: consul.address, encryption: 'none', copies };
      await at.configure({ prod });
      const create = async () => {
        const { path } = outputSchemas.create.parse(await at.json(['backup', 'prod'])).backup;
        return { name: basename(path), content: await readFile(path) };
      };
      const older = await create();
      const { out: sheet } = await at.run(['manage', 'sheet']);
      // Names have the time in seconds.
      const second = new Date().getSeconds();
      await waitFor(
        'the next second',
        () => Promise.resolve(new Date().getSeconds() !== second || undefined),
        { timeoutMs: 60_000 },
      );
      return { older, sheet, newer: await create() };
    } finally {
      await consul.stop();
    }
  }

  const fetchedBy = async (sheet: string, reader: Omit<SheetReader, 'folder' | 'passphrase'>) => {
    const machine = { folder: folder.path, passphrase: '', skipsRestore: true };
    const { home } = await followSheet(sheet, { ...machine, ...reader });
    return readFile(join(home, 'recovery-prod', 'backup.plain'));
  };
  const rcloneOf = async (suite: 'bullseye' | 'sid') => join(await ensureRcloneOf(suite), 'rclone');

  it('takes any password of rclone, and tells a wrong one from an empty location', async () => {
    const disk = join(folder.path, 'crypt');
    const empty = await mkdtemp(join(folder.path, 'empty'));
    const answers = ['Zq3vN8xKp2LwT7bYc5RdHg', ODD_SECRET];
    const [password, salt] = await Promise.all(
      answers.map((input) => run('rclone', ['obscure', '-'], { input })),
    );
    const config = join(folder.path, 'crypt.conf');
    await writeFile(
      config,
      `[my-disk]\ntype = alias\nremote = ${disk}\n[my safe]\ntype = crypt\nremote = my-disk:\npassword = ${password}password2 = ${salt}`,
    );
    const at = new CliWorkspace(join(folder.path, 'with crypt'), { RCLONE_CONFIG: config });
    const { sheet, newer } = await backUpTwice(at, ['rclone:my safe:consul']);
    assert.match(sheet, /^- For `rclone:my safe:consul`: the `password` .* the `password2`/m);
    for (const suite of ['bullseye', 'sid'] as const) {
      const programs = [await rcloneOf(suite)];
      const reader = { from: 'rclone:', programs, answers, mounts: { [disk]: disk } };
      assert.deepEqual(await fetchedBy(sheet, reader), newer.content);
      await assert.rejects(
        fetchedBy(sheet, { ...reader, answers: answers.map((one) => one.trim()) }),
        /STOP: A password of my_safe2 is wrong\.\s*$/,
      );
      await assert.rejects(
        fetchedBy(sheet, { ...reader, mounts: { [disk]: empty } }),
        /This location has no complete backup\. Try another location\.\s*$/,
      );
    }

    await writeFile(config, 'RCLONE_ENCRYPT_V0:\n' + Buffer.alloc(80).toString('base64'));
    const { code, out, err } = await at.run(['manage', 'sheet', '--json']);
    assert.equal(code, 4, err);
    assert.match(err, /"warning".*lacks the settings of rclone:my safe:consul.*RCLONE_CONFIG_PASS/);
    assert.match(out, /This page lacks the settings.*RCLONE_CONFIG_PASS/);
    assert.match(out, /"unread":[^]*"copies\.rclonePassword"/);
    assert.match((await at.run(['status', '--deep'])).out, /^WARN .*sheet: .*lacks the settings/m);
  });

  it('gets a backup from a locked bucket of SeaweedFS, also after it was deleted @once', async () => {
    const seaweed = await startSeaweed();
    try {
      const Bucket = 'locked';
      await seaweed.client.send(
        new CreateBucketCommand({ Bucket, ObjectLockEnabledForBucket: true }),
      );
      const at = new CliWorkspace(join(folder.path, 'seaweed'), { ...seaweed.env });
      const { sheet, newer } = await backUpTwice(at, [
        `s3://${Bucket}/c?endpoint=${seaweed.endpoint}`,
      ]);
      const reader = {
        from: 's3://',
        programs: [],
        ports: [portOf(seaweed.endpoint)],
        answers: keyAnswers(ADMIN_KEYS),
      };
      assert.deepEqual(await fetchedBy(sheet, reader), newer.content);
      for (const suffix of ['', '.manifest.json'])
        await seaweed.client.send(
          new DeleteObjectCommand({ Bucket, Key: `c/prod/${newer.name}${suffix}` }),
        );
      assert.deepEqual(await fetchedBy(sheet, { ...reader, usesVersions: true }), newer.content);
    } finally {
      await seaweed.stop();
    }
  });

  it('gets the newest intact backup from the older versions of a locked bucket with its own CA @once', async () => {
    const { caFile, otherCaFile, server } = await makeEngineCertificates(
      folder.path,
      ['IP:127.0.0.1'],
      noLog,
    );
    const identity = { cert: await readFile(server.certFile), key: await readFile(server.keyFile) };
    const front = createServer(identity, (socket) => {
      pipeline(socket, connect(portOf(s3.endpoint), '127.0.0.1'), socket, () => undefined);
    });
    await once(front.listen(0, '127.0.0.1'), 'listening');
    try {
      const { port } = front.address() as AddressInfo;
      const Bucket = 'locked';
      await s3.client.send(new CreateBucketCommand({ Bucket, ObjectLockEnabledForBucket: true }));
      const keys = { id: 'reader', secret: `-a "b" 'c' \\n $d %s, ü!` };
      await s3.mc('admin', 'user', 'add', '--', 'minio', keys.id, keys.secret);
      await s3.mc('admin', 'policy', 'attach', 'minio', 'readwrite', '--user', keys.id);
      const at = new CliWorkspace(join(folder.path, 'locked'), {
        ...s3.env,
        AWS_CA_BUNDLE: caFile,
      });
      const { sheet, older, newer } = await backUpTwice(at, [
        `s3://${Bucket}?endpoint=https://127.0.0.1:${port}`,
      ]);
      assert.ok(sheet.includes(`- For \`s3://locked\`: the CA certificate \`${caFile}\`.`), sheet);
      const reader = {
        from: 's3://',
        programs: [await rcloneOf('bullseye')],
        ports: [port],
        mounts: { [caFile]: caFile },
        answers: keyAnswers(keys),
        env: { AWS_CA_BUNDLE: caFile },
      };
      assert.deepEqual(await fetchedBy(sheet, reader), newer.content);
      const failures: [Partial<SheetReader>, string][] = [
        [{ mounts: { [caFile]: otherCaFile } }, 'x509'],
        [{ answers: [keys.id, 'wrong'] }, 'SignatureDoesNotMatch'],
        [{ ports: [] }, 'connection refused'],
      ];
      for (const [change, words] of failures) {
        const told = new RegExp(`${words}[^]*STOP: rclone failed[^\\n]*\\s*$`);
        await assert.rejects(fetchedBy(sheet, { ...reader, programs: [], ...change }), told);
        assert.ok(sheet.split('## If a command fails')[1]?.includes(words));
      }

      const put = (name: string, Body: Buffer | string) =>
        s3.client.send(new PutObjectCommand({ Bucket, Key: `prod/${name}`, Body }));
      const forge = async (name: string, content: Buffer) => {
        const stored = createHash('sha256').update(content).digest('hex');
        await put(name, content);
        await put(`${name}.manifest.json`, JSON.stringify({ sha256: { stored } }));
      };
      await put(newer.name, 'garbage');
      await forge(newer.name, randomBytes(newer.content.length));
      await assert.rejects(
        fetchedBy(sheet, { ...reader, programs: [] }),
        /STOP: Backups were deleted or overwritten/,
      );
      for (const name of [older.name, newer.name]) {
        for (const Key of [`prod/${name}`, `prod/${name}.manifest.json`]) {
          await s3.client.send(new DeleteObjectCommand({ Bucket, Key }));
        }
      }
      const before = new Date().toISOString();
      await put('prod-29990101T000000Z-aaaaaa.snap.manifest.json', 'garbage');
      await assert.rejects(
        fetchedBy(sheet, { ...reader, programs: [] }),
        /STOP: Backups were deleted or overwritten/,
      );
      const afterAttack = { ...reader, usesVersions: true };
      assert.deepEqual(await fetchedBy(sheet, { ...afterAttack, programs: [] }), newer.content);
      await forge('prod-29990101T000000Z-bbbbbb.snap', randomBytes(100));
      const programs = [await rcloneOf('sid')];
      assert.deepEqual(await fetchedBy(sheet, { ...afterAttack, programs, before }), newer.content);
    } finally {
      front.close();
    }
  });

  it('restores stacks, volumes, configs and secrets on a new engine', async () => {
    const old = await startEngine({ hostname: 'manager1' });
    try {
      await old.docker('swarm', 'init', '--advertise-addr', old.address);
      await old.importBusybox('shell:1');
      const { at, copies, follow } = await createBackupFolderWithCopies('swarm');
      await at.configure({ prod: { system: 'swarm', host: old.host, encryption, copies } });
      const compose = join(at.folder, 'shop.yaml');
      await writeFile(join(at.folder, 'settings'), 'colour = "blue"\n');
      await writeFile(join(at.folder, 'token'), 'hush');
      await writeFile(
        compose,
        `version: '3.8'
services:
  web:
    image: shell:1
    command: sleep 1000
    stop_grace_period: 0s
    volumes: [data:/data]
    configs: [settings]
    secrets: [token]
volumes:
  data: {}
configs:
  settings: { file: ./settings }
secrets:
  token: { file: ./token }
`,
      );
      const inTask = async (engine: RunningEngine, ...command: string[]) => {
        const id = (await engine.docker('ps', '-q', '--filter', 'name=shop_web')).trim();
        return engine.docker('exec', id, ...command);
      };
      const read = ['cat', '/data/kept', '/settings', '/run/secrets/token'];
      const shop = (engine: RunningEngine, command = read) =>
        waitFor('the shop', () => inTask(engine, ...command).catch(() => undefined), {
          timeoutMs: 60_000,
        });
      await old.docker('stack', 'deploy', '--compose-file', compose, 'shop');
      await shop(old, ['sh', '-c', 'echo kept > /data/kept; echo done']);
      const before = await shop(old);
      assert.equal(before, 'kept\ncolour = "blue"\nhush');
      const parts = ['definitions', 'secrets', 'volumes'].flatMap((part) => ['--part', part]);
      await backUpFirst(at, ...parts);
      const { out } = await at.run(['manage', 'sheet']);
      await old.stop();

      // The commands that get the backup are the same for Consul, whose test tries every location.
      const restores = pickScenarios(SOURCES).map(async (source) => {
        const engine = await startEngine({ hostname: `spare-${source.toLowerCase()}` });
        try {
          await engine.importBusybox('shell:1');
          // Another engine, at the address that the sheet names.
          await follow(out, source, {
            programs: [engine.cli, 'gzip'],
            mounts: { [old.socket]: engine.socket },
          });
          assert.equal(await shop(engine), before, source);
        } finally {
          await engine.stop();
        }
      });
      await Promise.allSettled(restores);
      await Promise.all(restores);
    } finally {
      await old.stop();
    }
  });

  it('restores the mock of UCP from a bucket', async () => {
    const { at, copies, follow } = await createBackupFolderWithCopies('ucp');
    const engine = await startEngine({ hostname: 'manager1' });
    try {
      const ucp = await UcpFixture.make(engine);
      await ucp.install('3.2.6');
      await ucp.remove();
      await at.configure({ prod: { system: 'ucp', host: engine.host, encryption, copies } });
      await backUpFirst(at);
      const sums = await volumeChecksums(engine);
      const { out } = await at.run(['manage', 'sheet']);
      assert.match(out, /Last rehearsal: .*can't be rehearsed here/);
      const manager = { programs: [engine.cli], mounts: { '/var/run/docker.sock': engine.socket } };
      await removeUcp(engine);
      assert.equal(await isUcpInstalled(engine), false);
      await follow(out, 'bucket', manager);
      assert.equal(await volumeChecksums(engine), sums);
    } finally {
      await engine.stop();
    }
  });

  it('says that it has no commands to restore DC/OS and Upsun', async () => {
    const at = new CliWorkspace(join(folder.path, 'hosted'));
    // Printing a sheet sends no request, so any server of this test will do.
    const address = s3.endpoint;
    const common = { token: { env: 'TOKEN' }, encryption };
    await at.configure({
      mesos: { ...common, system: 'dcos', address },
      shop: {
        ...common,
        system: 'upsun',
        project: 'abc',
        apiAddress: address,
        authAddress: address,
      },
    });
    const { code, out, err } = await at.run(['manage', 'sheet']);
    assert.equal(code, 0, err);
    assert.deepEqual(stepsOf(out), []);
    const [, needs = '', dcos = '', upsun = ''] = out.split(/^## /m);
    assert.match(needs, /For `mesos`: a login to DC\/OS/);
    assert.match(dcos, /can't be rehearsed here.*This page has no commands/s);
    assert.match(upsun, /rehearsals run on the platform.*This page has no commands/s);
  });
});
