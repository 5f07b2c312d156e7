import { copyFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { ensureProgramsFromCondaForge } from '../condaForge';
import { ensureDebianPackage, isDebian } from '../debian';
import { unpackFromSuite } from '../debianSuite';
import { ensureEnginePrograms } from '../docker/binaries';
import { cacheFolder, ensureCachedFolder, removeFolder } from '../folders';
import type { Log } from '../log';
import { MissingPart } from '../missingPart';

export const kubernetesVersions = { oldest: '1.25.3', newest: '1.34.3' } as const;
export type KubernetesVersion = keyof typeof kubernetesVersions;

const controlPlane = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;

/** Returns the folder with the programs of a version. One installation for all of them reads the channel only once. */
export function ensureKubernetes(version: KubernetesVersion = 'newest'): Promise<string> {
  const spec = (part: string): string => `kubernetes-${part}=${kubernetesVersions[version]}`;
  return version === 'oldest'
    ? ensureProgramsFromCondaForge(controlPlane, [spec('server')])
    : ensureProgramsFromCondaForge(
        [...controlPlane, 'kubelet', 'kubectl', 'helm'],
        [spec('server'), spec('node'), spec('client'), 'kubernetes-helm=4.2'],
      );
}

export const ensureKubectl = async (): Promise<string> => join(await ensureKubernetes(), 'kubectl');
export const ensureHelm = async (): Promise<string> => join(await ensureKubernetes(), 'helm');
export const ensureApiServer = async (version?: KubernetesVersion): Promise<string> =>
  join(await ensureKubernetes(version), 'kube-apiserver');

/** Debian 12 and conda-forge have only etcd 3.4. */
export async function ensureEtcd(
  program: 'etcd' | 'etcdctl' | 'etcdutl' = 'etcd',
): Promise<string> {
  const files = ['usr/bin/etcd', 'usr/bin/etcdctl', 'usr/bin/etcdutl'];
  return join(await ensureFromSuite('etcd', 'sid', ['etcd-server', 'etcd-client'], files), program);
}

/** Returns the folders with containerd and with the network plugins. */
export async function ensureRuntime(log: Log): Promise<{ containerd: string; plugins: string }> {
  const files = ['bridge', 'host-local', 'loopback'].map((name) => `usr/lib/cni/${name}`);
  const [engine, plugins] = await Promise.all([
    ensureEnginePrograms('newest', log),
    ensureFromSuite('cni', 'bookworm', ['containernetworking-plugins'], files),
  ]);
  return { containerd: dirname(engine.dockerd), plugins };
}

/** @throws MissingPart if this machine can't isolate a cluster */
export async function ensureNamespaces(log: Log): Promise<void> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) {
    throw new MissingPart(
      'kube-apiserver',
      'A private Kubernetes cluster needs Linux and root. Run this as root on Linux, such as in a virtual machine.',
    );
  }
  await ensureDebianPackage('iproute2', 'ip', log);
  await ensureDebianPackage('util-linux', 'unshare', log);
}

function ensureFromSuite(
  name: string,
  suite: string,
  packages: readonly string[],
  files: readonly string[],
): Promise<string> {
  return ensureCachedFolder(join(cacheFolder(), `${name}-${suite}`), async (folder) => {
    if (!(await isDebian())) throw new MissingPart(name, 'It is fetched from Debian only.');
    const work = join(folder, 'apt');
    const root = await unpackFromSuite(suite, packages, work).catch((error: unknown) => {
      throw new MissingPart(name, `Its package could not be downloaded: ${String(error)}`);
    });
    for (const file of files) await copyFile(join(root, file), join(folder, basename(file)));
    await removeFolder(work);
  });
}
