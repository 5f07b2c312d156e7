import type { SnapshotChecker, SnapshotReport } from '../../../core/ports';
import { joinedNeeds } from '../../../core/model/restoreNeeds';
import { applicableEntries } from '../../../core/model/sheet';
import { defined } from '../../../core/util/defined';
import { type Snapshot, SnapshotReader } from '../database/snapshotReader';
import { needsOf } from '../needs';
import type { EtcdFacts } from './facts';

/** Each Kubernetes cluster has this namespace. */
export const KUBERNETES_MARK = 'namespaces/kube-system';
/** An object that each distribution creates. */
const DISTRIBUTION_KEYS = [
  ['k3s', '/registry/secrets/kube-system/k3s-serving'],
  ['rke2', '/registry/secrets/kube-system/rke2-serving'],
  ['talos', '/registry/clusterrolebindings/system:talos-nodes'],
  ['kubeadm', '/registry/configmaps/kube-system/kubeadm-config'],
] as const;
/** Controllers make these from other objects, and as the load changes. */
const TRANSIENT =
  /^\/[^/]+\/(events|pods|jobs|replicasets|controllerrevisions|endpointslices|leases|minions|csinodes|certificatesigningrequests)\//;
const MAX_NAMES = 100;

export const NO_HASH = {
  cause: 'noHash',
  label: 'no hash',
  text: "The file has no hash, so changed values can't be detected. It is a member's db file, or a snapshot that has lost its end.",
  next: 'Make a new snapshot if you can.',
};

export const BAD_FREELIST = {
  cause: 'badFreelist',
  label: 'damaged freelist',
  text: "The keys can be read, but etcd can't restore this file: its list of free pages is damaged.",
  next: 'Use another snapshot, or restore single keys or objects with --only.',
};

export class EtcdChecker implements SnapshotChecker {
  /** Known only at the end of an intact file. */
  snapshot: Snapshot | undefined;
  readonly #reader = new SnapshotReader();
  #result: Promise<SnapshotReport> | undefined;

  push(chunk: Uint8Array): Promise<void> {
    return this.#reader.push(chunk);
  }

  finish(): Promise<SnapshotReport> {
    return (this.#result ??= this.#reader.finish().then((snapshot) => {
      this.snapshot = snapshot;
      return this.partial();
    }));
  }

  partial(): SnapshotReport {
    const { snapshot } = this;
    const known = { format: 'etcd', contentBytes: this.#reader.bytesIn };
    if (snapshot === undefined)
      return { ...known, identity: {}, totalSize: 0, counts: {}, facts: {} };
    const gaps = applicableEntries([
      snapshot.hasBadFreelist && BAD_FREELIST,
      !snapshot.hasHash && NO_HASH,
    ]);
    const facts = factsOf(snapshot);
    return {
      ...known,
      identity: { index: snapshot.revision, size: snapshot.size },
      totalSize: snapshot.size,
      counts: { Key: snapshot.keys.length },
      facts: defined(facts),
      ...joinedNeeds({ needs: needsOf(facts, snapshot.size) }),
      ...(gaps.length > 0 && { leftOut: { gaps } }),
    };
  }

  destroy(): void {
    this.#reader.destroy();
  }
}

function factsOf({
  keys,
  members,
  size,
  usedBytes,
  hasHash,
  hasBadFreelist,
  isZipped,
  hasAlarms,
  authRevision,
  version,
}: Snapshot): EtcdFacts {
  const distinct = (names: string[]) => [...new Set(names)].sort().slice(0, MAX_NAMES);
  const [distribution] =
    DISTRIBUTION_KEYS.find(([, key]) => keys.some(({ name }) => name === key)) ?? [];
  const marks = keys.filter(({ name }) => name.endsWith(`/${KUBERNETES_MARK}`));
  const transient = keys.filter(
    ({ name, isLeased }) => isLeased || (marks.length > 0 && TRANSIENT.test(name)),
  );
  return {
    ...(transient.length > 0 && { transientKeys: transient.length }),
    hasHash,
    ...(hasBadFreelist && { hasBadFreelist }),
    isZipped,
    hasAlarms,
    version,
    authRevision,
    freeBytes: size - usedBytes,
    members: distinct(
      members
        .filter(({ name, isLearner }) => name !== '' && !isLearner)
        .flatMap(({ name, peerURLs }) => peerURLs.map((url) => `${name}=${url}`)),
    ),
    learners: distinct(
      members.flatMap(({ name, peerURLs, isLearner }) => (isLearner ? name || peerURLs : [])),
    ),
    ...(keys.some(({ name }) => /^\/bootstrap\/[0-9a-f]{12}$/.test(name)) && {
      hasBootstrapData: true,
    }),
    ...(distribution && { distribution }),
    kubernetesPrefixes: distinct(marks.map(({ name }) => name.slice(0, -KUBERNETES_MARK.length))),
    encryptionKeys: distinct(keys.flatMap(({ encryptedWith }) => encryptedWith ?? [])),
  };
}
