import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { makeBusyboxImage } from '../docker/images';
import { runInNode } from '../docker/labNode';
import { cgroupOf } from '../docker/leftovers';
import { listensAtPath, listensOnPort } from '../listening';
import { type Log, noLog } from '../log';
import { run } from '../processes';
import type { KeyPair } from '../authority';
import { NODE_ADDRESS, SERVICE_ADDRESS, addressOfNode } from './credentials';
import type { Machine } from './machine';
import { ensureKubernetes, ensureRuntime } from './programs';

/** Busybox. Its default command sleeps, so it is also the pause image. */
export const IMAGE = 'localhost/busybox:1';
const HEALTH_PORT = 10248;
const SOCKET = '/run/containerd/containerd.sock';

// The kubelet and containerd write to fixed paths, which become private. The kubelet would also change six kernel
// settings for the whole host, so plain files with the values that it wants cover them.
const isolate = `
mount --make-rshared /
for path in /run /var/lib /var/log; do mount -t tmpfs tmpfs $path; done
cover() {
  [ -e /proc/sys/$1 ] || return 0
  file=$(mktemp -p /run)
  echo $2 > $file
  mount --bind $file /proc/sys/$1
}
cover vm/overcommit_memory 1
cover vm/panic_on_oom 0
cover kernel/panic 10
cover kernel/panic_on_oops 1
cover kernel/keys/root_maxkeys 1000000
cover kernel/keys/root_maxbytes 25000000
cd /sys/fs/cgroup
if [ -f cgroup.controllers ]; then
  mkdir "$1"
else
  for tree in */; do mkdir -p "$tree$1"; done
  for name in cpuset.cpus cpuset.mems; do cat cpuset/$name > "cpuset/$1/$name"; done
fi
`;

export const podsOfNode = (index: number): string => `10.244.${index}.0/24`;

const podNetwork = (index: number) => ({
  cniVersion: '1.0.0',
  name: 'pods',
  plugins: [
    {
      type: 'bridge',
      isGateway: true,
      ipam: {
        type: 'host-local',
        subnet: podsOfNode(index),
        routes: [{ dst: `${NODE_ADDRESS}/32` }, { dst: `${SERVICE_ADDRESS}/32` }],
      },
    },
  ],
});

/** Isolates the machine for a kubelet, and starts containerd with the image. */
export async function startRuntime(machine: Machine, log: Log): Promise<void> {
  const { folder, node } = machine;
  const { containerd, plugins } = await ensureRuntime(log);
  await runInNode(node, 'sh', '-ec', isolate, 'isolate', cgroupOf(folder));
  await mkdir(join(folder, 'cni'));
  await writeFile(join(folder, 'cni', 'pods.conflist'), JSON.stringify(podNetwork(machine.index)));
  const config = join(folder, 'containerd.toml');
  await writeFile(
    config,
    `version = 3
root = "${folder}/containerd"
imports = []
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.nri.v1.nri"]
[plugins."io.containerd.cri.v1.images"]
pinned_images = { sandbox = "${IMAGE}" }
[plugins."io.containerd.cri.v1.runtime"]
restrict_oom_score_adj = true
disable_apparmor = true
cni = { bin_dirs = ["${plugins}"], conf_dir = "${folder}/cni" }
`,
  );
  await machine.start(join(containerd, 'containerd'), ['--config', config], {
    PATH: `${containerd}:${process.env['PATH'] ?? ''}`,
  });
  const image = await makeBusyboxImage(IMAGE, folder, log, ['/bin/sleep', '2147483647']);
  await machine.until('containerd to listen', () => listensAtPath(SOCKET, node.pid));
  await importInto(node, image);
}

/** Gives all nodes an image. @param files a tar of its root folder */
export async function importImage(
  { node, folder }: Pick<Machine, 'node' | 'folder'>,
  name: string,
  files: string,
  config: object = {},
): Promise<void> {
  const work = await mkdtemp(join(folder, 'image-'));
  const rootfs = {
    type: 'layers',
    diff_ids: [`sha256:${(await run('sha256sum', [files])).slice(0, 64)}`],
  };
  await writeFile(
    join(work, 'config.json'),
    JSON.stringify({
      architecture: process.arch.replace('x64', 'amd64'),
      os: 'linux',
      config,
      rootfs,
    }),
  );
  await writeFile(
    join(work, 'manifest.json'),
    JSON.stringify([{ Config: 'config.json', RepoTags: [name], Layers: [basename(files)] }]),
  );
  await run('tar', [
    '-cf',
    join(work, 'all.tar'),
    '-C',
    work,
    'config.json',
    'manifest.json',
    '-C',
    dirname(files),
    basename(files),
  ]);
  await importArchive(node, join(work, 'all.tar'));
}

/** By the first node of a cluster. */
const imports = new WeakMap<
  Machine['node'],
  { nodes: Machine['node'][]; images: Map<string, Promise<unknown>> }
>();

function importsOf(first: Machine['node']) {
  const known = imports.get(first) ?? { nodes: [first], images: new Map() };
  imports.set(first, known);
  return known;
}

/**
 * Gives all nodes an image, also later ones. Test files share a cluster, so an image that it has is not read again.
 *
 * @param image a file as `docker save` writes it. It must stay
 */
export async function importArchive(first: Machine['node'], image: string): Promise<void> {
  const { nodes, images } = importsOf(first);
  const imported = images.get(image) ?? Promise.all(nodes.map((node) => importInto(node, image)));
  images.set(image, imported);
  await imported;
}

/** Gives a further node the images of the first, also later ones. */
export async function shareImages(first: Machine['node'], node: Machine['node']): Promise<void> {
  const { nodes, images } = importsOf(first);
  nodes.push(node);
  for (const image of [...images.keys()]) await importInto(node, image);
}

async function importInto(node: Machine['node'], image: string): Promise<void> {
  const { containerd } = await ensureRuntime(noLog);
  const ctr = ['--address', SOCKET, '--connect-timeout', '3m', '--namespace', 'k8s.io'];
  await runInNode(node, join(containerd, 'ctr'), ...ctr, 'images', 'import', '--local', image);
}

export async function restartNodePrograms(machine: Machine): Promise<void> {
  await machine.restart('containerd');
  await machine.until('containerd to listen', () => listensAtPath(SOCKET, machine.node.pid));
  await machine.restart('kubelet');
  await machine.until('the kubelet to listen', () => listensOnPort(HEALTH_PORT, machine.node.pid));
}

/** Call `startRuntime` first. */
export async function startKubelet(
  machine: Machine,
  kubeconfig: string,
  tls: KeyPair & { caFile: string },
): Promise<void> {
  const { folder } = machine;
  const config = join(folder, 'kubelet.json');
  await writeFile(
    config,
    JSON.stringify({
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      kind: 'KubeletConfiguration',
      containerRuntimeEndpoint: `unix://${SOCKET}`,
      authentication: { x509: { clientCAFile: tls.caFile } },
      tlsCertFile: tls.certFile,
      tlsPrivateKeyFile: tls.keyFile,
      cgroupDriver: 'cgroupfs',
      cgroupRoot: `/${cgroupOf(folder)}`,
      enforceNodeAllocatable: [],
      failSwapOn: false,
      failCgroupV1: false,
      oomScoreAdj: 0,
      makeIPTablesUtilChains: false,
      resolvConf: '',
      volumePluginDir: join(folder, 'flex'),
      // A nearly full disk must not delete the image, or evict pods.
      imageGCHighThresholdPercent: 100,
      evictionHard: { 'memory.available': '50Mi' },
    }),
  );
  await machine.start(join(await ensureKubernetes(), 'kubelet'), [
    `--config=${config}`,
    `--kubeconfig=${kubeconfig}`,
    `--root-dir=${join(folder, 'kubelet')}`,
    `--node-ip=${addressOfNode(machine.index)}`,
  ]);
}
