import { copyFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { BackupFile } from '../../../src/core/model/model';
import { startKubernetesMock } from '../../mocks/kubernetes';
import { repositoryRoot, temporaryFolder } from '../../programs/folders';
import { type RunningKubernetes, startKubernetes } from '../../programs/kubernetes/cluster';
import { ensureKubectl } from '../../programs/kubernetes/programs';
import {
  MANY_RESOURCES,
  PER_NAMESPACE,
  manyNamespace,
  manyObject,
} from '../../support/kubernetes/manyObjects';
import { type BenchRow, type Measured, measureCommand, sideBySide } from '../measure';

const MEMORY_LIMIT_MB = 250;
const TURNS = 3;
/** A backup leaves these out by default, so the baseline does too. */
const NOT_SAVED = /^(events|leases|componentstatuses)\b/;

export const parts = { backup: backupRows, restore: restoreRows };

export async function bench(): Promise<BenchRow[]> {
  return [...(await backupRows()), ...(await restoreRows())];
}

/** Compares an encrypted backup with kubectl, and measures its memory for ten times the objects. */
async function backupRows(): Promise<BenchRow[]> {
  return [...(await onRealServer()), ...(await onMock(200_000))];
}

async function onRealServer(): Promise<BenchRow[]> {
  const objects = 20_000;
  const cluster = await startKubernetes({ parts: 'api' });
  try {
    await fill(cluster, objects);
    const names = await cluster.kubectl(['api-resources', '--verbs=list', '--output=name']);
    const resources = names.split('\n').filter((name) => name !== '' && !NOT_SAVED.test(name));
    const script = 'exec "$0" get "$1" --all-namespaces -o json > "$HOME/all.json"';
    const args = ['-c', script, await ensureKubectl(), resources.join(',')];
    let peak = 0;
    const best = await sideBySide<Measured>(
      () => measureCommand('sh', args, { HOME: cluster.folder, KUBECONFIG: cluster.kubeconfig }),
      async () => {
        const run = await backUp(cluster.kubeconfig, objects);
        peak = Math.max(peak, run.rss);
        return run;
      },
      TURNS,
    );
    return [
      {
        what: 'Back up 20,000 Kubernetes objects',
        floor: 'kubectl get -o json',
        floorValue: best.floor.ms,
        ours: best.ours.ms,
        unit: 'ms',
        atMost: 0.5,
      },
      memoryRow('20,000 Kubernetes objects', peak),
    ];
  } finally {
    await cluster.stop();
  }
}

export async function onMock(objects: number): Promise<BenchRow[]> {
  const folder = await temporaryFolder('bench');
  const mock = await startKubernetesMock(objects);
  try {
    const kubeconfig = join(folder.path, 'kubeconfig');
    const clusters = [{ name: 'test', cluster: { server: mock.address } }];
    const contexts = [{ name: 'test', context: { cluster: 'test' } }];
    await writeFile(kubeconfig, JSON.stringify({ clusters, contexts }));
    const { rss } = await backUp(kubeconfig, objects);
    const what = `${objects.toLocaleString('en-US')} Kubernetes objects of a mock`;
    return [memoryRow(what, rss)];
  } finally {
    await mock.close();
    await folder.remove();
  }
}

function memoryRow(what: string, ours: number): BenchRow {
  const limit = { floor: 'the limit', floorValue: MEMORY_LIMIT_MB, atMost: 1 };
  return { what: `Memory to back up ${what}`, ours, unit: 'MB', ...limit };
}

async function fill(cluster: RunningKubernetes, objects: number): Promise<void> {
  for (let team = 0; team < objects / MANY_RESOURCES.length / PER_NAMESPACE; team++) {
    const metadata = { name: manyNamespace(team) };
    await cluster.create({ apiVersion: 'v1', kind: 'Namespace', metadata });
    const indexes = Array.from({ length: PER_NAMESPACE }, (_, i) => team * PER_NAMESPACE + i);
    await Promise.all(
      MANY_RESOURCES.map(({ apiVersion, kind }) =>
        cluster.create(
          ...indexes.map((index) => ({ apiVersion, kind, ...manyObject(kind, index) })),
        ),
      ),
    );
  }
}

/** Runs the command line, which also verifies and indexes the backup. */
async function backUp(kubeconfig: string, objects: number): Promise<Measured> {
  const home = await temporaryFolder('bench');
  try {
    const encryption = { passphrase: { env: 'PASSPHRASE' } };
    const prod = { system: 'kubernetes', kubeconfig, context: 'test', encryption };
    await writeFile(
      join(home.path, 'cluster-backup.jsonc'),
      JSON.stringify({ clusters: { prod } }),
    );
    const run = await measureCommand(
      process.execPath,
      [join(repositoryRoot, 'dist', 'cli.js'), '--json', 'backup', 'prod'],
      { CLUSTER_BACKUP_HOME: home.path, HOME: home.path, PASSPHRASE: 'a passphrase for the bench' },
    );
    const { counts = {} } = (JSON.parse(run.out) as { backup: BackupFile }).backup.manifest;
    const saved = MANY_RESOURCES.reduce((sum, { kind }) => sum + (counts[kind] ?? 0), 0);
    if (saved < objects) throw new Error(`The backup has only ${saved} of ${objects} objects.`);
    return run;
  } finally {
    await home.remove();
  }
}

/** Compares the restore of an encrypted backup, with its plan and its check, with kubectl. Each run gets a new cluster. */
async function restoreRows(objects = 5000, turns = 2): Promise<BenchRow[]> {
  const home = await temporaryFolder('bench');
  const kubeconfig = join(home.path, 'kubeconfig');
  const file = join(home.path, 'objects.json');
  const env = {
    CLUSTER_BACKUP_HOME: home.path,
    HOME: home.path,
    KUBECONFIG: kubeconfig,
    PASSPHRASE: 'a passphrase for the bench',
  };
  const cli = (...args: string[]) =>
    measureCommand(
      process.execPath,
      [join(repositoryRoot, 'dist', 'cli.js'), '--json', ...args],
      env,
    );
  try {
    const prod = {
      system: 'kubernetes',
      namespaces: { include: ['team-*'] },
      clusterObjects: false,
      encryption: { passphrase: { env: 'PASSPHRASE' } },
    };
    await writeFile(
      join(home.path, 'cluster-backup.jsonc'),
      JSON.stringify({ clusters: { prod } }),
    );
    await writeFile(file, manifests(objects));
    let backup = '';
    const create = async () => {
      const run = await measureCommand(await ensureKubectl(), ['create', '-f', file], env);
      backup ||= (JSON.parse((await cli('backup', 'prod')).out) as { backup: BackupFile }).backup
        .manifest.id;
      return run;
    };
    const restore = () => cli('restore', backup, '--yes', '--no-safety-backup');
    const best = await sideBySide(
      () => inEmptyCluster(kubeconfig, objects, create),
      () => inEmptyCluster(kubeconfig, objects, restore),
      turns,
    );
    const what = `Restore ${objects.toLocaleString('en-US')} Kubernetes objects`;
    return [
      {
        what,
        floor: 'kubectl create',
        floorValue: best.floor.ms,
        ours: best.ours.ms,
        unit: 'ms',
        atMost: 3,
      },
    ];
  } finally {
    await home.remove();
  }
}

function manifests(objects: number): string {
  const all: object[] = [];
  for (let index = 0; index < objects / MANY_RESOURCES.length; index++) {
    if (index % PER_NAMESPACE === 0) {
      const metadata = { name: manyNamespace(index / PER_NAMESPACE) };
      all.push({ apiVersion: 'v1', kind: 'Namespace', metadata });
    }
    for (const { apiVersion, kind } of MANY_RESOURCES)
      all.push({ apiVersion, kind, ...manyObject(kind, index) });
  }
  return all.map((object) => JSON.stringify(object)).join('\n');
}

async function inEmptyCluster(
  kubeconfig: string,
  objects: number,
  fill: () => Promise<Measured>,
): Promise<Measured> {
  const cluster = await startKubernetes({ parts: 'api' });
  try {
    await copyFile(cluster.kubeconfig, kubeconfig);
    const run = await fill();
    const resources = MANY_RESOURCES.map(({ name }) => name).join(',');
    const names = await cluster.kubectl(['get', resources, '--all-namespaces', '--output=name']);
    const found = names.split('/application-').length - 1;
    if (found !== objects) throw new Error(`The cluster has ${found} of ${objects} objects.`);
    return run;
  } finally {
    await cluster.stop();
  }
}
