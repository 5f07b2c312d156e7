import type { SnapshotReport, UndoOutcome } from '../../../core/ports';
import { keyOfPath, type KeyValue } from '../database/keyValue';
import { WriteAttempts } from '../../shared/objects/outcomes';
import type { EtcdCluster, Member } from '../api/cluster';
import { isLeaseAlive, readRange, writeKey } from '../api/keys';
import { KUBERNETES_MARK } from '../snapshot/checker';
import { etcdFactsOf } from '../snapshot/facts';

const USUAL_PREFIX = '/registry/';

export const OF_KUBERNETES =
  'It belongs to Kubernetes, so it is never written into etcd directly. Restore it into the Kubernetes cluster instead: --to NAME.';

/** Why a key is not written. The user can accept one with a code. */
interface Obstacle {
  reason: string;
  code?: 'leaseEnded';
}

/** The checks and writes that a restore and an undo of keys share. */
export class KeyWriter {
  readonly #writes = new WriteAttempts();

  private constructor(
    readonly member: Member,
    private readonly kubernetesPrefixes: readonly string[],
  ) {}

  static async open(
    cluster: EtcdCluster,
    backups: readonly SnapshotReport[],
    signal: AbortSignal,
  ): Promise<KeyWriter> {
    const member = await cluster.connect(signal);
    const marks = await readRange(
      member.client,
      { key: Buffer.from(USUAL_PREFIX + KUBERNETES_MARK) },
      signal,
    );
    const prefixes = backups.flatMap((report) => etcdFactsOf(report).kubernetesPrefixes);
    return new KeyWriter(member, marks.length > 0 ? [...prefixes, USUAL_PREFIX] : prefixes);
  }

  async read(path: string, signal: AbortSignal): Promise<KeyValue | undefined> {
    return (await readRange(this.member.client, { key: keyOfPath(path) }, signal))[0];
  }

  async obstacleOf(
    path: string,
    lease: bigint,
    signal: AbortSignal,
  ): Promise<Obstacle | undefined> {
    const key = keyOfPath(path).toString('latin1');
    if (this.kubernetesPrefixes.some((prefix) => key.startsWith(prefix)))
      return { reason: OF_KUBERNETES };
    if (lease === 0n || (await isLeaseAlive(this.member.client, lease, signal))) return undefined;
    return {
      code: 'leaseEnded',
      reason: 'Its lease has ended, so the key would never expire. It may be a lock.',
    };
  }

  /** Without a value, it deletes the key. */
  write(
    path: string,
    wanted: { value: Buffer | undefined; lease: bigint },
    modRevision: number,
    signal: AbortSignal,
  ): Promise<UndoOutcome> {
    return this.#writes.attempt(path, () =>
      writeKey(this.member.client, { ...wanted, key: keyOfPath(path) }, modRevision, signal),
    );
  }
}
