import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { homedir, userInfo } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { parseAllDocuments } from 'yaml';
import { z } from 'zod';
import { ensureDebianPackage } from '../../programs/debian';
import { temporaryFolder } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { run } from '../../programs/processes';
import { CLI, type CliResult, CliWorkspace } from '../cli/support/cliWorkspace';

const SECRETS = {
  CLUSTER_BACKUP_SECRET_PROD_TOKEN: 'a-token-nobody-may-see',
  PASS: 'a-passphrase-nobody-may-see',
};
const policy = { schedules: [{ interval: '1h', count: 24 }] };

const metadata = z.strictObject({
  name: z.literal('cluster-backup-agent'),
  labels: z.strictObject({ 'app.kubernetes.io/name': z.literal('cluster-backup-agent') }),
  annotations: z.record(z.string(), z.string()).optional(),
});
/** Follows the Kubernetes API, which would reject or drop any other field. */
const kinds = {
  ConfigMap: z.strictObject({
    apiVersion: z.literal('v1'),
    kind: z.literal('ConfigMap'),
    metadata,
    data: z.record(z.string().regex(/^[-._a-zA-Z0-9]+$/), z.string()),
  }),
  PersistentVolumeClaim: z.strictObject({
    apiVersion: z.literal('v1'),
    kind: z.literal('PersistentVolumeClaim'),
    metadata,
    spec: z.strictObject({
      accessModes: z.array(z.enum(['ReadWriteOnce'])),
      resources: z.strictObject({ requests: z.strictObject({ storage: z.string() }) }),
    }),
  }),
  Service: z.strictObject({
    apiVersion: z.literal('v1'),
    kind: z.literal('Service'),
    metadata,
    spec: z.strictObject({
      selector: z.record(z.string(), z.string()),
      ports: z.array(
        z.strictObject({
          name: z.string(),
          port: z.number().int(),
          targetPort: z.string(),
          protocol: z.literal('TCP'),
        }),
      ),
    }),
  }),
};

describe('The service definition that "agent unit" prints', function () {
  this.timeout(180_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;

  before(async () => {
    folder = await temporaryFolder('unit');
    at = new CliWorkspace(join(folder.path, 'with a space, 100% $HOME'), SECRETS);
    await at.configure({
      prod: {
        system: 'consul',
        address: 'https://consul.example:8501',
        token: { secret: 'prod.token' },
        caFile: './ca.pem',
        clientKey: '~/keys/client.pem',
        encryption: { passphrase: { env: 'PASS' } },
        policy,
      },
      other: {
        system: 'consul',
        address: 'http://[::1]:8500',
        backupFolder: '/srv/backups',
        policy,
      },
      byHand: { system: 'consul', backupFolder: '/srv/not-looked-after', token: { env: 'UNUSED' } },
    });
  });
  after(() => folder.remove());

  const printed = async (...args: string[]): Promise<string> => {
    const result: CliResult = await at.run(['agent', 'unit', ...args]);
    assert.equal(result.code, 0, result.err);
    assert.equal(result.err, '');
    for (const secret of Object.values(SECRETS)) assert.ok(!result.out.includes(secret));
    return result.out;
  };

  describe('for systemd', () => {
    let analyze: string;
    let units: string;

    before(async () => {
      analyze = await ensureDebianPackage('systemd', 'systemd-analyze', noLog);
      units = join(folder.path, 'units');
      await mkdir(units);
    });

    /** Returns the output of the real `systemd-analyze verify`, which is empty for a valid unit. */
    const verified = async (text: string, ...args: string[]): Promise<string> => {
      const file = join(units, 'cluster-backup-agent.service');
      await writeFile(file, text);
      // Its complaints go to stderr and do not always change its exit code.
      const script = '"$@" 2>&1; echo "ended with $?"';
      const env = { PATH: process.env.PATH, XDG_RUNTIME_DIR: units, HOME: units };
      return run('sh', ['-c', script, 'sh', analyze, ...args, 'verify', file], { env });
    };

    it('passes the verification of systemd without warnings, in all variants', async () => {
      for (const args of [
        [],
        ['--credentials'],
        ['--run-as', 'root'],
        ['--listen', '[::1]:9000'],
        ['--no-listen'],
      ]) {
        const unit = await printed('systemd', ...args);
        assert.equal(await verified(unit), 'ended with 0\n', unit);
      }
      const unit = await printed('systemd', '--user');
      assert.equal(await verified(unit, '--user'), 'ended with 0\n', unit);
      const wrong = unit.replace('Type=exec', 'Type=exec\nKilMode=mixed');
      assert.match(await verified(wrong, '--user'), /KilMode/, 'systemd looks at it');
      const gone = unit.replace(/^ExecStart=\S+/m, 'ExecStart=/nowhere/node');
      assert.match(await verified(gone, '--user'), /nowhere/);
    });

    it('runs this program, allows writing only to its folders, and names each secret', async () => {
      const unit = await printed('systemd');
      const home = join(at.folder, 'home').replaceAll('%', '%%');
      const config = at.config.replaceAll('%', '%%').replaceAll('$', '$$$$');
      const line = (start: string) =>
        unit
          .split('\n')
          .filter((one) => one.startsWith(`${start}=`))
          .map((one) => one.slice(start.length + 1));
      assert.deepEqual(line('ExecStart'), [
        `${process.execPath} ${CLI} agent --config "${config}" --listen 127.0.0.1:9745`,
      ]);
      assert.deepEqual(line('ReadWritePaths'), [
        `"-${at.backupFolder.replaceAll('%', '%%')}"`,
        '-/srv/backups',
        `"-${home}/activities"`,
        `"-${home}/state"`,
        '-/tmp',
      ]);
      assert.equal(line('Environment')[0], `"CLUSTER_BACKUP_HOME=${home}"`);
      assert.doesNotMatch(unit, /^PrivateTmp/m, 'it would hide the configuration');
      assert.deepEqual(line('User'), [userInfo().username]);
      assert.deepEqual(line('EnvironmentFile'), []);
      for (const name of Object.keys(SECRETS)) assert.ok(unit.includes(`#   ${name}: `), name);
      assert.doesNotMatch(unit, /not-looked-after|UNUSED/, 'of clusters with a policy only');

      const credentials = await printed('systemd', '--credentials');
      for (const name of Object.keys(SECRETS)) {
        assert.ok(
          credentials.includes(`LoadCredential=${name}:/etc/cluster-backup/secrets/${name}\n`),
        );
        assert.ok(credentials.includes(`Environment=${name}_FILE=%d/${name}\n`));
      }
      assert.ok(!credentials.includes('agent secrets'));
      assert.match(
        await printed('systemd', '--user', '--no-listen'),
        /^ExecStart=.* --no-listen$/m,
      );
    });

    it('uses the folders of the service user, not of the user who prints it', async () => {
      const { stdout } = await promisify(execFile)('getent', ['passwd', 'daemon']);
      const home = stdout.split(':')[5] ?? '';
      assert.notEqual(home, homedir());
      const own = new CliWorkspace(join(folder.path, 'own'), { CLUSTER_BACKUP_HOME: '' });
      await own.configure({
        prod: { system: 'consul', backupFolder: '~/backups', policy },
      });
      const unit = await own.run(['agent', 'unit', 'systemd', '--run-as', 'daemon']);
      assert.equal(unit.code, 0, unit.err);
      assert.deepEqual(
        unit.out.split('\n').filter((line) => line.startsWith('ReadWritePaths=')),
        [
          `ReadWritePaths=-${home}/backups`,
          `ReadWritePaths=-${home}/.local/state/cluster-backup/activities`,
          `ReadWritePaths=-${home}/.local/share/cluster-backup/state`,
          'ReadWritePaths=-/tmp',
        ],
      );
      assert.ok(!unit.out.includes(homedir() + '/.local/s'));
      assert.match(unit.out, /daemon must be able to read .*clusters\.jsonc/);
      assert.equal(await verified(unit.out), 'ended with 0\n', unit.out);
      const homeless = await own.run(['agent', 'unit', 'systemd', '--run-as', 'nobody'], {
        RCLONE_CONFIG: '/etc/rclone.conf',
      });
      assert.doesNotMatch(homeless.out, /nonexistent/);
      assert.match(homeless.out, /^ReadWritePaths=-\/var\/lib\/cluster-backup\/state$/m);
      assert.match(homeless.out, /^Environment="?CLUSTER_BACKUP_HOME=\/var\/lib\/cluster-backup/m);
      assert.match(homeless.out, /^Environment="?RCLONE_CONFIG=\/etc\/rclone\.conf/m);
      const none = await own.run(['agent', 'unit', 'systemd', '--run-as', 'no-such-user']);
      assert.equal(none.code, 2);
      assert.match(none.err, /no user "no-such-user"/);
    });

    it('gives the agent the proxy of the shell, but contains no password of it', async () => {
      const own = new CliWorkspace(join(folder.path, 'proxy'));
      await own.configure({ prod: { system: 'consul', policy } });
      const unit = await own.run(['agent', 'unit', 'systemd'], {
        HTTPS_PROXY: 'http://ann:hidden@proxy.test:3128',
        http_proxy: 'http://proxy.test:3128',
        NO_PROXY: 'a.test, b.test',
        NODE_EXTRA_CA_CERTS: join(own.folder, 'ca.pem'),
      });
      assert.match(unit.out, /^Environment=http_proxy=http:\/\/proxy\.test:3128$/m);
      assert.match(unit.out, /^Environment="NO_PROXY=a\.test, b\.test"$/m);
      assert.match(unit.out, /agent secrets --config [^]*HTTPS_PROXY: proxy/);
      assert.doesNotMatch(unit.out, /hidden/);
      assert.match(unit.out, /3\. Set the secrets/);
      assert.match(unit.out, /^Environment=NODE_EXTRA_CA_CERTS=.*ca\.pem$/m);
    });

    it('notes that no cluster has a policy, and is not printed without a configuration', async () => {
      const bare = new CliWorkspace(join(folder.path, 'bare'));
      await bare.configure({ prod: { system: 'consul' } });
      const { code, out } = await bare.run(['agent', 'unit', 'systemd']);
      assert.equal(code, 0);
      assert.match(out, /No cluster .*has a policy/);
      assert.match(out, /no secrets left to set/);
      const none = await new CliWorkspace(folder.path).run(['agent', 'unit', 'swarm']);
      assert.equal(none.code, 2);
      assert.match(none.err, /\[cli\.noConfiguration\]/);
    });
  });

  it('lists the sockets and programs of this machine that a container lacks', async () => {
    const here = new CliWorkspace(join(folder.path, 'here'), {
      SSL_CERT_FILE: '',
      SSL_CERT_DIR: '',
    });
    const command = ['./flush-queues'];
    await here.configure({
      consul: { system: 'consul', address: 'http://127.0.0.1:8500', policy },
      plain: { system: 'consul', policy },
      engine: { system: 'swarm', host: 'unix:///run/docker.sock', policy },
      far: {
        system: 'consul',
        address: 'https://consul.example:8501',
        policy: { ...policy, before: [{ command }] },
      },
    });
    for (const kind of ['swarm', 'kubernetes']) {
      const { code, out, err } = await here.run(['agent', 'unit', kind]);
      assert.equal(code, 0, err);
      const from = out.indexOf('# MISSING in the container');
      assert.ok(from > 0, kind);
      assert.deepEqual(
        out
          .slice(from)
          .split('\n')
          .filter((line) => line.startsWith('#   ')),
        [
          '#   consul: the address http://127.0.0.1:8500, which means the container itself when used inside it',
          '#   plain: a server on the same machine, because the configuration has no address for this cluster',
          '#   engine: the socket unix:///run/docker.sock',
          '#   far: the program of a hook, ./flush-queues',
        ],
      );
    }
    assert.doesNotMatch(
      await printed('kubernetes'),
      /^# {3}prod: /m,
      'it is reached over the network',
    );
  });

  it('does not call restic missing, which the image has', async () => {
    const here = new CliWorkspace(join(folder.path, 'restic'), {
      SSL_CERT_FILE: '',
      SSL_CERT_DIR: '',
      PASS: 'a long enough passphrase',
    });
    const policy = { schedules: [{ interval: '1d', count: 1 }] };
    await here.configure({
      prod: {
        system: 'kubernetes',
        incremental: true,
        encryption: { passphrase: { env: 'PASS' } },
        policy,
      },
    });
    const { code, out, err } = await here.run(['agent', 'unit', 'kubernetes']);
    assert.equal(code, 0, err);
    const missing = out.split('\n').filter((line) => line.startsWith('#   prod: '));
    assert.deepEqual(missing, []);
  });

  it('is the same for a configuration that Windows PowerShell saved in UTF-16', async () => {
    const before = [await printed('swarm'), await printed('kubernetes')];
    const utf8 = await readFile(at.config);
    await writeFile(at.config, Buffer.from(`\ufeff${utf8.toString()}`, 'utf16le'));
    try {
      assert.deepEqual([await printed('swarm'), await printed('kubernetes')], before);
    } finally {
      await writeFile(at.config, utf8);
    }
    const from = before[1]?.split('\n').find((line) => line.includes('1-ca.pem=')) ?? '';
    const words = await run('sh', ['-c', `printf '%s\n' ${from.replace(/^# */, '')}`]);
    assert.match(words, /^--from-file=1-ca\.pem=\/.*\/with a space, 100% \$HOME\/ca\.pem$/m);
  });

  it('names what copies need: keys of buckets, folders, rclone', async () => {
    const copying = new CliWorkspace(join(folder.path, 'copying'));
    const copies = ['s3://box/a?region=eu', '/mnt/usb', 'rclone:nas:a'];
    await copying.configure({
      prod: { system: 'consul', address: 'https://consul.example:8501', copies },
      more: { system: 'consul', address: 'https://more.example:8501', copies: ['s3://other'] },
    });
    const unit = async (...args: string[]) => (await copying.run(['agent', 'unit', ...args])).out;
    const systemd = await unit('systemd');
    const title = 'keys for copies at s3://box/a and s3://other';
    assert.ok(
      systemd.includes(`#   AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY: ${title}\n`),
      systemd,
    );
    assert.match(systemd, /^ProtectSystem=full$/m);
    assert.doesNotMatch(systemd, /^ReadWritePaths/m);
    const credentials = await unit('systemd', '--credentials');
    assert.match(
      credentials,
      /^Environment=AWS_SHARED_CREDENTIALS_FILE=%d\/AWS_SHARED_CREDENTIALS$/m,
    );
    const file = `AWS credentials file ([default]) with the ${title}`;
    for (const kind of ['swarm', 'kubernetes']) {
      const text = await unit(kind);
      assert.ok(text.includes(file), text);
      assert.match(text, /AWS_SHARED_CREDENTIALS_FILE/);
      assert.match(text, /prod: .*rclone .*configuration.* rclone:nas:a/);
    }
    await copying.configure({
      prod: { system: 'consul', copies: ['s3://box?profile=backups'] },
    });
    assert.match(await unit('systemd'), /AWS_SHARED_CREDENTIALS_FILE: path of an .*\[backups\]/);
  });

  it('gives the agent the settings of the shell, and only names what may be a secret', async () => {
    const shell = new CliWorkspace(join(folder.path, 'shell'), {
      CONSUL_HTTP_ADDR: 'https://consul.example:8501',
      CONSUL_CACERT: './clusters.jsonc',
      CONSUL_HTTP_TOKEN: 'hidden',
      DOCKER_HOST: 'ssh://ops@manager.example',
      DOCKER_CUSTOM_HEADERS: 'Authorization=hidden',
      AWS_ENDPOINT_URL: 'https://s3.example',
      AWS_PROFILE: 'backups',
      AWS_SESSION_TOKEN: 'hidden',
      RCLONE_CONFIG: '/etc/rclone/rclone.conf',
      RCLONE_CONFIG_PASS: 'hidden',
      RCLONE_CONFIG_AZ_SAS_URL: 'https://az.example/?sig=hidden',
      PASS_FILE: '/etc/passphrase',
      PASS_FORMER: 'hidden',
      XDG_DATA_HOME: '/data',
      NODE_OPTIONS: '--use-openssl-ca',
      UNRELATED: 'hidden',
    });
    const copies = ['s3://box', 'rclone:az:a'];
    await shell.configure({
      prod: { system: 'consul', encryption: { passphrase: { env: 'PASS' } }, copies },
      apps: { system: 'swarm', policy },
    });
    const unit = async (...args: string[]) => {
      const { out, err } = await shell.run(['agent', 'unit', ...args]);
      assert.doesNotMatch(out + err, /hidden|UNRELATED/);
      return out.split('\n');
    };
    const systemd = await unit('systemd');
    const secrets = [
      'CONSUL_HTTP_TOKEN',
      'DOCKER_CUSTOM_HEADERS',
      'PASS_FORMER',
      'RCLONE_CONFIG_AZ_SAS_URL',
      'RCLONE_CONFIG_PASS',
    ];
    for (const line of [
      'Environment=CONSUL_HTTP_ADDR=https://consul.example:8501',
      `Environment=CONSUL_CACERT=${shell.config}`,
      'Environment=DOCKER_HOST=ssh://ops@manager.example',
      'Environment=AWS_ENDPOINT_URL=https://s3.example',
      'Environment=AWS_PROFILE=backups',
      'Environment=PASS_FILE=/etc/passphrase',
      'Environment=XDG_DATA_HOME=/data',
      'Environment=NODE_OPTIONS=--use-openssl-ca',
      'ReadWritePaths=-/etc/rclone',
      '# AWS_SESSION_TOKEN of this shell expires. Give the agent keys of its own, or a role.',
      ...secrets.map((name) => `#   ${name}: as in this shell`),
    ]) {
      assert.ok(systemd.includes(line), `${line} in ${systemd.join('\n')}`);
    }
    const stack = await unit('swarm');
    for (const line of [
      '      "AWS_ENDPOINT_URL": "https://s3.example"',
      ...[...secrets, 'CONSUL_CACERT'].map((name) => `#   the variable ${name} of this shell`),
    ]) {
      assert.ok(stack.includes(line), `${line} in ${stack.join('\n')}`);
    }
    assert.ok(!stack.some((line) => line.includes('a server on the same machine')));
    const notices = [{ webhook: 'https://ann:password@chat.example' }];
    await shell.configure({ apps: { system: 'swarm', policy: { ...policy, notices } } });
    assert.match((await shell.run(['agent', 'unit', 'kubernetes'])).err, /address of a webhook/);
    await shell.configure({
      apps: { system: 'swarm', databases: false, policy, drill: { every: '1M' } },
    });
    assert.ok(
      !(await unit('systemd')).includes('RestrictNamespaces=yes'),
      'a rehearsal needs them',
    );
  });

  describe('for Kubernetes', () => {
    const documents = async (...args: string[]) => {
      const text = await printed('kubernetes', ...args);
      const parsed = parseAllDocuments(text, { version: '1.1' }).map((document) => {
        assert.deepEqual([...document.errors, ...document.warnings], []);
        return document.toJS() as { kind?: string } | null;
      });
      const of = (kind: string) => parsed.filter((document) => document?.kind === kind);
      return { text, of, kinds: parsed.flatMap((document) => document?.kind ?? []) };
    };

    it('contains only resources and fields that kubectl knows', async () => {
      const kubectl = await ensureDebianPackage('kubernetes-client', 'kubectl', noLog);
      const { of, kinds: printedKinds } = await documents('--image', 'registry.example/cb:1');
      assert.deepEqual(printedKinds, [
        'ConfigMap',
        'PersistentVolumeClaim',
        'Deployment',
        'Service',
      ]);
      for (const [kind, shape] of Object.entries(kinds)) shape.parse(of(kind)[0]);

      // kubectl parses the object into its own types and prints it again, which drops unknown fields.
      const throughKubectl = async (deployment: unknown): Promise<unknown> => {
        const input = JSON.stringify(deployment);
        const args = ['set', 'env', '--local', '-f', '-', '-o', 'json', 'ADDED=1'];
        const env = { PATH: process.env.PATH, HOME: folder.path };
        return JSON.parse(await run(kubectl, args, { input, env }));
      };
      const [deployment] = of('Deployment');
      const read = deploymentShape.parse(await throughKubectl(deployment));
      const env = read.spec.template.spec.containers[0]?.env ?? [];
      assert.equal(env.pop()?.name, 'ADDED');
      assert.deepEqual(omitEmpty(read), omitEmpty(deployment));
      const odd = structuredClone(deploymentShape.parse(deployment));
      Object.assign(odd.spec.template.spec, { restartPolicies: 'Never' });
      assert.ok(!JSON.stringify(await throughKubectl(odd)).includes('restartPolicies'));
    });

    it('contains the configuration unchanged, and mounts each file that it refers to', async () => {
      const { of } = await documents('--storage', '5Gi');
      const [map] = of('ConfigMap').map((one) => kinds.ConfigMap.parse(one));
      assert.equal(map?.data['cluster-backup.jsonc'], `${await readFile(at.config, 'utf8')}\n`);
      const [claim] = of('PersistentVolumeClaim').map((c) => kinds.PersistentVolumeClaim.parse(c));
      assert.equal(claim?.spec.resources.requests.storage, '5Gi');
      const deployment = deploymentShape.parse(of('Deployment')[0]);
      const [container] = deployment.spec.template.spec.containers;
      const mounts = container?.volumeMounts.map(({ mountPath }) => mountPath);
      assert.deepEqual(mounts, [
        '/etc/cluster-backup/cluster-backup.jsonc',
        '/tmp',
        '/var/lib/cluster-backup',
        '/etc/cluster-backup/vault',
        '/srv/backups',
        '/run/secrets',
        '/etc/cluster-backup/ca.pem',
        '/var/lib/cluster-backup/keys/client.pem',
      ]);
      assert.deepEqual(
        container?.env.map(({ name }) => name).filter((name) => name !== 'TZ'),
        [
          'CLUSTER_BACKUP_CONFIG',
          'CLUSTER_BACKUP_HOME',
          'HOME',
          ...Object.keys(SECRETS).map((name) => `${name}_FILE`),
        ],
      );
      const text = await printed('kubernetes');
      assert.ok(text.includes(`=${join(homedir(), 'keys/client.pem')}`), 'the file here is named');
    });

    it('refuses an invalid storage size', async () => {
      const { code, err } = await at.run(['agent', 'unit', 'kubernetes', '--storage', '5 disks']);
      assert.equal(code, 2);
      assert.match(err, /\[cli\.usage\]/);
    });
  });
});

const deploymentShape = z.looseObject({
  spec: z.looseObject({
    template: z.looseObject({
      spec: z.looseObject({
        containers: z.array(
          z.looseObject({
            env: z.array(z.looseObject({ name: z.string() })),
            volumeMounts: z.array(z.looseObject({ mountPath: z.string() })),
          }),
        ),
      }),
    }),
  }),
});

/** Removes empty values, as Go programs do when they print JSON. */
function omitEmpty(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(omitEmpty);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value)
    .map(([name, inner]) => [name, omitEmpty(inner)] as const)
    .filter(([, inner]) => inner !== null && JSON.stringify(inner) !== '{}');
  return Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
}
