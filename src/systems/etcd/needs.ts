import type { RestoreNeed } from '../../core/model/restoreNeeds';
import { applicableEntries } from '../../core/model/sheet';
import { listText } from '../../text/figures';
import type { EtcdFacts } from './snapshot/facts';

const DEFAULT_QUOTA_BYTES = 2 ** 31;

export const isOpenShift = ({ kubernetesPrefixes }: EtcdFacts): boolean =>
  kubernetesPrefixes.includes('/kubernetes.io/');

/** @param size of the database, in bytes */
export function needsOf(facts: EtcdFacts, size: number): RestoreNeed[] {
  const { encryptionKeys, authRevision } = facts;
  // k3s and RKE2 store their own EncryptionConfiguration with their CAs. Its keys have these names.
  const isStored = (name: string) => facts.hasBootstrapData && /:(aescbc|secretbox)key/.test(name);
  const keys = encryptionKeys.filter((name) => !name.startsWith('kms:') && !isStored(name));
  const services = encryptionKeys.filter((name) => name.startsWith('kms:'));
  return applicableEntries([
    kubernetesNeed(facts),
    keys.length > 0 && {
      code: 'etcd.encryptionKeys',
      title: `The EncryptionConfiguration with ${listText(keys)}`,
      detail: 'Without these keys, the objects that Kubernetes has encrypted are lost.',
    },
    services.length > 0 && {
      code: 'etcd.keyService',
      title: `The key service behind ${listText(services)}`,
      detail:
        'Keep its keys from the time of the backup, its KMS plugin and the EncryptionConfiguration. Without them, the objects that Kubernetes has encrypted are lost.',
    },
    authRevision !== undefined && {
      code: 'etcd.rootLogin',
      title: 'A login with the role "root" from the time of the backup',
      detail: 'A restore brings back the users and passwords of the snapshot.',
    },
    size > DEFAULT_QUOTA_BYTES && {
      code: 'etcd.quota',
      title: 'A quota above the default of 2 GiB',
      detail:
        'etcd refuses writes while its database is larger than --quota-backend-bytes. Set it on each member.',
    },
  ]);
}

function kubernetesNeed(facts: EtcdFacts): RestoreNeed | undefined {
  if (facts.kubernetesPrefixes.length === 0) return undefined;
  // openshift/openshift-docs, modules/dr-restoring-cluster-state.adoc
  if (isOpenShift(facts)) {
    return {
      code: 'etcd.staticResources',
      title: "OpenShift's file static_kuberesources_*.tar.gz",
      detail:
        "OpenShift's restore needs it from the same time as the snapshot. Run cluster-backup.sh on a control plane host, and keep its files.",
    };
  }
  if (facts.hasBootstrapData) {
    return {
      code: 'etcd.serverToken',
      title: 'The server token of k3s or RKE2',
      detail:
        'It decrypts the CAs and keys in the snapshot. Keep /var/lib/rancher/k3s/server/token (or rke2) from the time of the backup.',
    };
  }
  return {
    code: 'etcd.kubernetesKeys',
    title: 'The CAs of Kubernetes, and the key of its service accounts',
    detail:
      'Without them, nodes and pods are no longer trusted. For kubeadm, keep /etc/kubernetes/pki. For Talos, keep the secrets of the machine configuration.',
  };
}
