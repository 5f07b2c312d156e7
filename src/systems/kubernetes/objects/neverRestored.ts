const inGroup = (group: string, ...names: string[]) => names.map((name) => `${name}.${group}`);

/** Their operators make them again. Restored, they describe nodes, disks and addresses that do not exist. */
export const OF_MACHINES = [
  // As in Longhorn's guide to restoring into a new cluster.
  ...inGroup('longhorn.io', 'nodes', 'volumes', 'engines', 'replicas', 'instancemanagers'),
  ...inGroup('longhorn.io', 'sharemanagers', 'engineimages', 'volumeattachments', 'snapshots'),
  ...inGroup('longhorn.io', 'backingimagemanagers', 'backingimagedatasources', 'orphans'),
  ...inGroup('crd.projectcalico.org', 'ipamblocks', 'ipamhandles', 'blockaffinities'),
  ...inGroup('cilium.io', 'ciliumnodes', 'ciliumidentities', 'ciliumendpoints'),
  'ciliumendpointslices.cilium.io',
  'nodeclaims.karpenter.sh',
  'etcdsnapshotfiles.k3s.cattle.io',
  'machines.machine.openshift.io',
];

/** Requests that were carried out, and would be again. */
export const REQUESTS = [
  'restores.velero.io',
  'certificaterequests.cert-manager.io',
  ...inGroup('acme.cert-manager.io', 'orders', 'challenges'),
];
