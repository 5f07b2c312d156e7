import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { startConsul } from '../../programs/consul/server';
import { ensureDebianPackage } from '../../programs/debian';
import { startEngine, type RunningEngine } from '../../programs/docker/engine';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { startMinio } from '../../programs/storage/minio';
import { startSshServer } from '../../programs/storage/sshServer';
import { waitFor } from '../../programs/wait';
import { shellWord } from '../../../src/text/escape';
import { isUcpInstalled, removeUcp } from '../../mocks/ucp/image';
import { onBareMachine, type BareMachine } from '../../support/machines/bareMachine';
import { volumeChecksums } from '../../support/ucp/restoreSite';
import { UcpFixture } from '../ucp/fixture';
import { outputSchemas } from './support/outputSchemas';
import { CliWorkspace } from './support/cliWorkspace';

const PASSPHRASE = 'correct horse battery';

interface Step {
  title: string;
  commands: string;
}

/** The commands of a sheet with the titles above them, in their order. */
function stepsOf(sheet: string): Step[] {
  const steps = [...sheet.matchAll(/^([^\n]+):\n\n```sh\n(.*?)\n```$/gms)];
  return steps.map(([, title = '', commands = '']) => ({ title, commands }));
}

const SOURCES = ['backupFolder', 'folder', 'SFTP', 'bucket'] as const;
const encryption = { passphrase: { secret: 'key' } };
const portOf = (address: string) => Number(/:(\d+)\/?$/.exec(address)?.[1]);

describe('The recovery sheet', function () {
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
      bucket: { ports: [portOf(s3.endpoint)], env: s3.env },
    };
    /** Runs a sheet exactly as it is printed, on a machine that reaches only one source and the cluster. */
    const follow = (
      sheet: string,
      source: keyof typeof access,
      cluster: Pick<BareMachine, 'programs' | 'ports' | 'mounts'>,
    ) => {
      const steps = stepsOf(sheet);
      // The sheet puts the backup folder last if only copies of the newest backup are intact.
      const isCopy = ({ title }: Step) => Number(!title.includes(at.backupFolder));
      const sources = steps
        .filter(({ title }) => title.includes(' from `'))
        .sort((a, b) => isCopy(a) - isCopy(b));
      assert.equal(sources.length, 4, sheet);
      const others = sources.filter((_, index) => SOURCES[index] !== source);
      const { ports = [], mounts, env = {} } = access[source];
      const machine = {
        folder: folder.path,
        passphrase: PASSPHRASE,
        env,
        programs: ['rclone', ...cluster.programs],
        ports: [...ports, ...(cluster.ports ?? [])],
        mounts: { ...mounts, ...cluster.mounts },
      };
      return onBareMachine(
        machine,
        steps.flatMap((one) => (others.includes(one) ? [] : one.commands)).join('\n'),
      );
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
        outputSchemas.create.parse(await at.json(['create', 'prod'])).backup;
      const first = await create();
      const { out } = await at.run(['sheet']);
      assert.doesNotMatch(out, new RegExp(PASSPHRASE));
      assert.match(out, /stored as the secret `key`/);
      assert.match((await at.run(['sheet', '--with-passphrases'])).out, new RegExp(PASSPHRASE));

      // The sheet is older than the backup to restore, and the newest backup is not complete.
      await set('newer');
      const { path, manifest } = await create();
      const deleted = await at.run(['delete', first.manifest.id, '--yes']);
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
        const { out: told } = await at.run(['doctor'], env);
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
      const { out: later } = await at.run(['sheet']);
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

  it('restores stacks, volumes, configs and secrets on a new engine, from each location', async () => {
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
      outputSchemas.create.parse(await at.json(['create', 'prod', ...parts]));
      const { out } = await at.run(['sheet']);
      await old.stop();

      const restores = SOURCES.map(async (source) => {
        const engine = await startEngine({ hostname: `spare-${source.toLowerCase()}` });
        try {
          await engine.importBusybox('shell:1');
          // Another engine, at the address that the sheet names.
          await follow(out, source, {
            programs: [engine.cli],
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
      await at.json(['create', 'prod']);
      const sums = await volumeChecksums(engine);
      const { out } = await at.run(['sheet']);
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
    const { code, out, err } = await at.run(['sheet']);
    assert.equal(code, 0, err);
    assert.deepEqual(stepsOf(out), []);
    const [, dcos = '', upsun = ''] = out.split(/^## /m);
    assert.match(dcos, /can't be rehearsed here.*This page has no commands/s);
    assert.match(upsun, /rehearsals run on the platform.*This page has no commands/s);
  });
});
