/* A distribution of Kubernetes that manages etcd's members itself does not start from a data folder of etcd's own tool. */
import type { ManualStep } from '../../../core/ports';
import type { EtcdFacts } from '../snapshot/facts';

const RANCHER_SERVICES = { k3s: 'k3s', rke2: 'rke2-server' };

/** Returns undefined if etcd's own tool does the restore. @param file the decrypted snapshot */
export function distributionSteps(facts: EtcdFacts, file: string): ManualStep[] | undefined {
  const { distribution } = facts;
  if (distribution === 'k3s' || distribution === 'rke2') return rancherSteps(distribution, file);
  return distribution === 'talos' ? talosSteps(file, facts.hasHash) : undefined;
}

/** See "Restoring Snapshots" in the documentation of k3s, and "Backup and Restore" in that of RKE2. */
function rancherSteps(program: keyof typeof RANCHER_SERVICES, file: string): ManualStep[] {
  const service = RANCHER_SERVICES[program];
  const database = `/var/lib/rancher/${program}/server/db`;
  return [
    {
      title: `On all servers, as root: stop ${program}`,
      commands: `systemctl stop ${service}`,
      note: `Copy ${file} to the first server. If that machine is new, install ${program} without starting it, and set "token" in /etc/rancher/${program}/config.yaml to the server token from the time of the backup. That file must not have a "server".`,
    },
    {
      title: 'On the first server: restore the snapshot',
      commands: [
        `${program} server --cluster-reset --cluster-reset-restore-path="$PWD/${file}"`,
        `systemctl start ${service}`,
      ].join(' &&\n'),
      note: `The previous data stays in ${database}, in a folder whose name begins with etcd-old.`,
    },
    {
      title: 'On each other server: join again',
      commands: [`mv ${database} "${database}-old-$(date +%s)"`, `systemctl start ${service}`].join(
        ' &&\n',
      ),
      note: 'If a server was down during the restore, do this before it starts again.',
    },
  ];
}

/** See "Disaster Recovery" in the documentation of Talos. */
function talosSteps(file: string, hasHash: boolean): ManualStep[] {
  return [
    {
      title: 'For each control plane node, with its address in `node`: save its data, and empty it',
      commands: [
        'talosctl -n "${node:?}" cp /var/lib/etcd/member/snap/db "before-restore-$node"',
        'talosctl -n "$node" reset --graceful=false --reboot --system-labels-to-wipe=EPHEMERAL',
      ].join(' &&\n'),
      note: 'This also deletes the images and the local volumes below /var of that node. Skip a new node. Wait until "talosctl -n NODE service etcd" shows the state Preparing for each node.',
    },
    {
      title: 'Only once, for one of these nodes: restore the snapshot',
      commands: `talosctl -n "\${node:?}" bootstrap --recover-from=${file}${hasHash ? '' : ' --recover-skip-hash-check'}`,
      note: 'The other control plane nodes join by themselves.',
    },
  ];
}
