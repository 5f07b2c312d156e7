import assert from 'node:assert/strict';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { runInNode } from '../../../programs/docker/labNode';
import { repositoryRoot } from '../../../programs/folders';
import { type RunningKubernetes, startKubernetes } from '../../../programs/kubernetes/cluster';
import { NODE_ADDRESS, SERVICE_ADDRESS } from '../../../programs/kubernetes/credentials';
import { ensureKubectl } from '../../../programs/kubernetes/programs';
import { run } from '../../../programs/processes';
import { startRelay } from '../../../programs/relay';
import { startMinio, type RunningMinio } from '../../../programs/storage/minio';
import { ADMIN_KEYS } from '../../../programs/storage/s3Server';
import { waitFor } from '../../../programs/wait';
import { objectOf } from '../../../support/kubernetes/archives';
import { handlesOf, newWork, withConnection } from '../../../support/machines/connectedServer';
import { printedSection, withValues } from '../../../support/printedCommands';
import { sectionOf } from '../../cli/support/docsCommands';
import { outputSchemas } from '../../cli/support/outputSchemas';
import {
  addDisk,
  claimOf,
  filesIn,
  importRestic,
  inFolder,
  untilReady,
  UNUSUAL_FILES,
  userOf,
} from '../support/disks';
import { REGISTRY, startImageBuilder } from '../support/imageBuilder';
import { PASSPHRASE } from '../support/kubernetesSite';

type Values = Record<string, string>;

const AGENT = ['-n', 'cluster-backup', 'deploy/cluster-backup-agent'];
const BUCKET = `s3://backups/clusters?region=us-east-1&endpoint=http://${NODE_ADDRESS}:9000`;
const ASSIGNED_USER = 1000680000;
const PLACEHOLDERS: Values = {
  'registry.example': REGISTRY,
  PATH_OF_CLONE: repositoryRoot,
  's3://BUCKET/PREFIX?region=eu-central-1': BUCKET,
  KEY_ID: ADMIN_KEYS.id,
  SECRET_KEY: ADMIN_KEYS.secret,
};
const SHORT_NIGHT = { '"interval": "1d"': '"interval": "1m"' };

/** A stand-in for OpenShift's constraint restricted-v2, which gives a pod the user and group of its namespace. */
const ASSIGNING_USERS = [
  {
    kind: 'MutatingAdmissionPolicy',
    spec: {
      reinvocationPolicy: 'Never',
      matchConstraints: {
        namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'cluster-backup' } },
        resourceRules: [
          { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] },
        ],
      },
      matchConditions: ['runAsUser', 'fsGroup'].map((field) => ({
        name: field,
        expression: `!has(object.spec.securityContext.${field})`,
      })),
      mutations: ['runAsUser', 'fsGroup'].map((field) => ({
        patchType: 'JSONPatch',
        jsonPatch: {
          expression: `[JSONPatch{op: "add", path: "/spec/securityContext/${field}", value: ${ASSIGNED_USER}}]`,
        },
      })),
    },
  },
  { kind: 'MutatingAdmissionPolicyBinding', spec: { policyName: 'users' } },
].map((object) => ({
  apiVersion: 'admissionregistration.k8s.io/v1beta1',
  metadata: { name: 'users' },
  ...object,
}));

/** Returns the file that a section shows, with the placeholders and `values` replaced. */
async function printed(title: string, language: string, values: Values = {}): Promise<string> {
  const section = await sectionOf('kubernetes-in-cluster.md', title);
  const blocks = section.split('```').filter((block) => block.startsWith(`${language}\n`));
  const code = blocks.map((block) => block.slice(language.length + 1)).join('');
  assert.notEqual(code, '', title);
  return withPlaceholders(withValues(code, values));
}

function withPlaceholders(code: string): string {
  return Object.entries(PLACEHOLDERS).reduce(
    (text, [example, value]) => text.replaceAll(example, value),
    code,
  );
}

/**
 * In the new cluster, a night lasts one minute, and `--yes` confirms the restore. Each test continues where the previous
 * one ended.
 */
describe('The page about the agent inside Kubernetes @repeatable', function () {
  this.timeout(1_800_000);
  this.bail(true);
  const running: { stop: () => Promise<void> }[] = [];
  let builder: Awaited<ReturnType<typeof startImageBuilder>>;
  let minio: RunningMinio;
  let cluster: RunningKubernetes;
  let folder: string;
  let disk: string;
  let saved: string;
  let lostCopies: string[];

  async function stopAllBut(count: number): Promise<void> {
    for (const one of running.splice(count).reverse()) await one.stop();
  }

  /** Its storage has one disk for the application, and one that only root can write for the agent. */
  async function startEmptyCluster(apiServerArgs: string[] = []): Promise<void> {
    cluster = await startKubernetes({ parts: 'node', apiServerArgs });
    running.push(cluster);
    folder = await mkdtemp(join(cluster.folder, 'operator-'));
    const network = cluster.node.pid;
    const portOf = (address: string) => Number(new URL(address).port);
    await runInNode(cluster.node, 'ip', 'address', 'add', `${SERVICE_ADDRESS}/32`, 'dev', 'lo');
    for (const [from, to] of [
      [
        { address: SERVICE_ADDRESS, port: 443 },
        { network, port: portOf(cluster.address) },
      ],
      [{ address: NODE_ADDRESS, port: 9000 }, { port: portOf(minio.endpoint) }],
    ] as const)
      running.push(await startRelay(cluster.folder, { network, ...from }, to));
    await builder.serveTo(network);
    await importRestic(cluster);
    disk = await addDisk(cluster, 'web');
    const anyNode = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' }] };
    await addDisk(cluster, 'usual', {
      capacity: { storage: '20Gi' },
      hostPath: undefined,
      local: { path: cluster.localFolder },
      nodeAffinity: { required: { nodeSelectorTerms: [anyNode] } },
    });
    const isDefault = 'storageclass.kubernetes.io/is-default-class=true';
    await cluster.kubectl(['annotate', 'storageclass/usual', isDefault]);
  }

  async function follow(commands: string): Promise<string> {
    const { cli, host } = builder.engine;
    const PATH = [dirname(await ensureKubectl()), dirname(cli), process.env['PATH']].join(':');
    const env = { PATH, HOME: folder, KUBECONFIG: cluster.kubeconfig, DOCKER_HOST: host };
    const script = withPlaceholders(commands);
    const file = join(folder, 'output');
    const output = () => run('cat', [file]);
    await run('bash', ['-ec', `exec >output 2>&1\n${script}`], { cwd: folder, env }).catch(
      async () => assert.fail(script + (await output())),
    );
    return output();
  }

  async function startAgent(inConfiguration?: Values, inCommands?: Values): Promise<void> {
    await writeFile(join(folder, 'passphrase'), `${PASSPHRASE}\n`);
    await writeFile(join(folder, 'credentials'), await printed('Create the Secret', 'ini'));
    await follow(printedSection('docs/kubernetes-in-cluster.md', 'Create the Secret'));
    const configuration = await printed('Start the agent', 'jsonc', inConfiguration);
    await writeFile(join(folder, 'cluster-backup.jsonc'), configuration);
    assert.doesNotMatch(
      await follow(printedSection('docs/kubernetes-in-cluster.md', 'Start the agent', inCommands)),
      /Warning/,
    );
  }

  const inside = (...args: string[]) => cluster.kubectl(['exec', ...AGENT, '--', ...args]);
  const untilLogged = (line: RegExp) =>
    waitFor(
      `the agent to log ${String(line)}`,
      async () => {
        const log = await cluster.kubectl(['logs', ...AGENT]);
        return line.test(log) ? log : undefined;
      },
      { timeoutMs: 600_000, everyMs: 1000 },
    );
  const filesInBucket = async () =>
    (await minio.mc('ls', '--recursive', 'minio/backups')).trim().split('\n');

  async function verifyThroughExec(): Promise<void> {
    const context = (await cluster.kubectl(['config', 'current-context'])).trim();
    const server = { name: 'pod', address: `kubernetes://${context}/cluster-backup` };
    const env = {
      PATH: dirname(await ensureKubectl()),
      HOME: folder,
      KUBECONFIG: cluster.kubeconfig,
    };
    await withConnection(server, { env, home: folder }, async (connection) => {
      const { clusters, defaultBackupFolder: backupFolder } = await connection.connect();
      assert.deepEqual(
        clusters?.map(({ name }) => name),
        ['prod'],
      );
      const [id = ''] = (await connection.call('listActivities', {})).flatMap(
        ({ backupId }) => backupId ?? [],
      );
      const [, variable = ''] = /^(\w*PASSPHRASE)_FILE=/m.exec(await inside('env')) ?? [];
      const decryption = {
        passphrase: (await handlesOf(connection)(variable)) ?? assert.fail(variable),
      };
      const { activityId, options } = newWork();
      const source = { kind: 'backup', backupFolder, id } as const;
      const { verification } = await connection.call(
        'verify',
        { source, decryption, activityId },
        options,
      );
      assert.deepEqual([verification.result, verification.of], ['ok', undefined]);
    });
  }

  before(async () => {
    builder = await startImageBuilder((one) => running.push(one));
    minio = await startMinio();
    running.push(minio);
  });
  after(() => stopAllBut(0));

  it('leads to a restorable backup in the bucket, of all volumes but that of the agent, which a laptop verifies', async () => {
    const outside = running.length;
    await startEmptyCluster();
    await inFolder(disk, UNUSUAL_FILES);
    saved = await filesIn(disk);
    await cluster.create(
      objectOf('Namespace', 'shop'),
      claimOf('shop', 'web', 'web'),
      userOf('shop', 'web', { 'cluster-backup.dump': 'echo rows' }),
    );
    await untilReady(cluster, 'shop', 'deploy/web');

    await follow(printedSection('docs/kubernetes-in-cluster.md', 'Build the image'));
    await startAgent();
    await untilLogged(/prod: copied|failed|incomplete/i);
    const shown = await follow(
      printedSection('docs/kubernetes-in-cluster.md', 'Check the first backup'),
    );
    assert.doesNotMatch(shown, /failed|incomplete|at risk/i);
    assert.match(shown, /Restorable/);
    assert.doesNotMatch(await inside('cluster-backup', 'ls', 'prod', 'volume/'), /cluster-backup/);
    await verifyThroughExec();
    await stopAllBut(outside);
    lostCopies = await filesInBucket();
  });

  it('starts an agent in an empty cluster, as any user, that leaves the bucket alone', async () => {
    await startEmptyCluster([
      '--feature-gates=MutatingAdmissionPolicy=true',
      '--runtime-config=admissionregistration.k8s.io/v1beta1=true',
    ]);
    await cluster.create(...ASSIGNING_USERS);
    await startAgent(SHORT_NIGHT, { '--storage': '--openshift --storage' });
    assert.equal(await inside('id', '-u'), `${ASSIGNED_USER}\n`);
    const log = await untilLogged(/prod: made |failed/i);
    assert.match(log, /is of another cluster.*restore it first/s);
    assert.deepEqual(await filesInBucket(), lostCopies);
  });

  it('restores the cluster from inside, without the previous agent', async () => {
    const shown = await follow(
      printedSection('docs/kubernetes-in-cluster.md', 'Restore into an empty cluster', {
        'restore prod': 'restore prod --yes',
      }),
    );
    await untilReady(cluster, 'shop', 'deploy/web');
    assert.equal(await filesIn(disk), saved);
    assert.match(shown, /The running agent stays as it is/);
    assert.match(shown, /"interval": "1d"/);
    const volumes = await cluster.kubectl(['get', 'persistentvolumes', '--output=name']);
    assert.equal(volumes.trim().split('\n').length, 2, volumes);
    assert.doesNotMatch(await cluster.kubectl(['logs', ...AGENT]), /prod: made /);
  });

  it('continues the nightly backups, and keeps the copies of the lost cluster', async () => {
    await follow(printedSection('docs/kubernetes-in-cluster.md', 'Confirm the new cluster'));
    await untilLogged(/prod: made (\S+)[^]*prod: copied \1/);
    const shown = await follow(
      printedSection('docs/kubernetes-in-cluster.md', 'Check the first backup'),
    );
    assert.match(shown, /Restorable/);
    const copies = await inside('cluster-backup', 'list', '--copies', BUCKET, '--json');
    const { backups } = outputSchemas.list
      .pick({ backups: true })
      .loose()
      .parse(JSON.parse(copies));
    assert.equal(backups[0]?.manifest.origin.kind, 'schedule');
    const files = await filesInBucket();
    assert.deepEqual(
      lostCopies.filter((file) => !files.includes(file)),
      [],
    );
  });
});
